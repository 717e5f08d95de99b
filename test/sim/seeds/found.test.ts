/** Seeds outside the regular range that once exposed a bug in a node or in an invariant. */
import { testSeed } from './test-seeds.js';

const FOUND = [
  214, 222, 348, 370, 434, 444, 458, 615, 826, 887, 995, 1287, 1373, 1907, 2025, 2277, 2763, 2911, 3193, 3349, 3706,
  4578, 60_606, 60_677, 60_757, 61_280, 61_307, 61_591, 61_855, 61_935,
];

// The features are named, so that a new feature does not change what a seed means.
for (const seed of FOUND) testSeed('cluster', seed, []);

testSeed('proxy', 1013, ['durability', 'proxy', 'search', 'newcomer']);
testSeed('proxy', 1125, ['durability', 'proxy']);
testSeed('proxy', 1137, ['proxy'], { chaosMs: 25_000 });
testSeed('search', 1206, ['search', 'expiry', 'users'], { chaosMs: 25_000 });
testSeed('search', 2091, ['proxy', 'search'], { chaosMs: 25_000 });
testSeed('search', 2391, ['durability', 'search', 'scripts', 'expiry', 'newcomer']);
testSeed('proxy', 4093, ['proxy', 'expiry']);
testSeed('durability', 4117, ['durability', 'expiry']);
testSeed('proxy', 4268, ['proxy']);
testSeed('durability', 4515, ['durability', 'scripts', 'newcomer']);
testSeed('proxy', 4893, ['proxy', 'search', 'expiry']);
testSeed('proxy', 10_183, ['proxy']);
testSeed('cluster', 20_322, ['search', 'scripts', 'newcomer']);
testSeed('durability', 20_346, ['durability']);
testSeed('cluster', 30_452, ['proxy']);
testSeed('durability', 30_610, ['durability', 'proxy', 'expiry', 'follower']);
testSeed('search', 30_806, ['search', 'expiry', 'follower']);
testSeed('search', 40_046, ['proxy', 'search']);
testSeed('search', 130_011, ['search', 'newcomer']);
testSeed('search', 1_012_032_285, ['search']);
testSeed('copy', 1_340_018_837);
testSeed('search', 1_340_019_381, ['durability', 'search']);
testSeed('search', 1_340_019_579, ['proxy', 'search', 'users']);
testSeed('copy', 1_500_001_787);
testSeed('search', 1_600_000_137, ['search', 'users']);
testSeed('durability', 1_600_001_500, ['durability', 'search', 'expiry']);
testSeed('cluster', 1_600_003_692, ['users', 'follower']);
testSeed('proxy', 1_600_002_704, ['proxy', 'scripts', 'users']);
testSeed('proxy', 1_600_003_778, ['proxy', 'search', 'scripts', 'newcomer']);
testSeed('durability', 1_700_000_170, ['durability', 'proxy', 'newcomer']);
testSeed('copy', 1_700_000_657);
testSeed('copy', 1_700_000_927);
testSeed('copy', 1_710_000_437);
testSeed('search', 1_710_000_489, ['search', 'expiry', 'users', 'newcomer']);
testSeed('cluster', 1_730_000_364, ['search', 'expiry', 'users']);
testSeed('cluster', 1_340_019_240, ['proxy', 'search']);
testSeed('proxy', 1_340_019_872, ['proxy', 'scripts', 'expiry']);
testSeed('cluster', 33, ['mixed-migration'], { compat: 'redis-8' });
testSeed('cluster', 168, ['proxy', 'expiry', 'users', 'mixed-migration'], { compat: 'valkey-9' });
testSeed('cluster', 178, ['newcomer', 'follower', 'mixed-migration'], { compat: 'valkey-9' });
testSeed('proxy', 1_731_001_220, ['proxy']);
testSeed('cluster', 1_731_001_146, ['scripts', 'users', 'mixed-migration']);
testSeed('cluster', 1_731_000_942, ['search', 'follower']);
testSeed('search', 1_731_001_587, ['durability', 'search']);
testSeed('sentinel', 1_731_001_747);
testSeed('proxy', 1_732_000_070, ['durability', 'proxy', 'search']);
testSeed('cluster', 1_732_000_326, ['proxy', 'expiry', 'users', 'mixed-migration']);
testSeed('proxy', 1_735_000_172, ['durability', 'proxy', 'scripts', 'expiry']);
testSeed('cluster', 1_124_901_450, ['users']);
testSeed('durability', 1_124_900_698, ['durability', 'proxy', 'search', 'expiry', 'users', 'follower']);
testSeed('search', 1_760_000_001, ['search', 'expiry', 'newcomer']);
testSeed('search', 1_770_001_023, ['search', 'expiry', 'users', 'follower']);
testSeed('search', 1_780_000_419, ['search', 'users']);
testSeed('search', 1_780_000_851, ['proxy', 'search', 'newcomer']);
testSeed('search', 1_790_000_135, ['proxy', 'search', 'expiry', 'newcomer', 'mixed-migration']);
testSeed('search', 1_790_000_473, ['search', 'mixed-migration']);
testSeed('search', 1_790_000_755, ['search', 'scripts', 'expiry', 'users', 'newcomer', 'mixed-migration']);
testSeed('search', 614_986_005, ['search', 'scripts', 'newcomer', 'mixed-migration']);
testSeed('cluster', 176, ['storm']);
testSeed('cluster', 50_212, ['storm']);
testSeed('cluster', 50_371, ['mixed-migration', 'storm']);
testSeed('cluster', 60_055, ['mixed-migration', 'storm']);
testSeed('cluster', 60_200, ['storm']);
testSeed('cluster', 1_850_001_084, ['follower']);
testSeed('cluster', 70_692, ['storm']);
testSeed('cluster', 70_522, ['storm']);
testSeed('cluster', 81_037, ['mixed-migration', 'storm']);
testSeed('durability', 330_982_654, ['durability', 'expiry']);
testSeed('proxy', 552_002_024, ['proxy']);
testSeed('search', 774_000_405, ['search', 'mixed-migration']);
testSeed('copy', 775_000_067);
testSeed('search', 776_000_949, ['proxy', 'search', 'scripts', 'mixed-migration']);
testSeed('sentinel', 778_001_791);
testSeed('copy', 775_000_475);
testSeed('search', 777_001_923, ['durability', 'search', 'users', 'newcomer']);
testSeed('proxy', 779_002_544, ['proxy', 'users']);
testSeed('search', 782_000_043, ['durability', 'search', 'mixed-migration']);
testSeed('sentinel', 783_003_229);
