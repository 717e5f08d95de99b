const Redis = require('ioredis');

const redis = new Redis(process.env.REDIS_URL);

exports.redis = redis;
exports.addPoints = (player, points) => redis.multi().zincrby('scores', points, player).expire('scores', 60).exec();
exports.leaders = () => redis.zrange('scores', 0, 9, 'REV');
