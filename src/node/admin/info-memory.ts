/**
 * The memory section of INFO. The `allocator_*` fields cover the arena and all other memory that sextet tracks. The RSS
 * fields cover the whole process, including Node.js itself.
 */
import type { Node } from '../node.js';
import type { Field } from './info.js';
import { humanBytes, ratio, reportMemory } from './memory-report.js';

export function memoryFields(node: Node): readonly Field[] {
  const { config, engine, host } = node;
  const report = reportMemory(node);
  const total = host.process.totalMemoryBytes();
  return [
    ['used_memory', report.used],
    ['used_memory_human', humanBytes(report.used)],
    ['used_memory_rss', report.rss],
    ['used_memory_rss_human', humanBytes(report.rss)],
    ['used_memory_peak', report.peak],
    ['used_memory_peak_human', humanBytes(report.peak)],
    ['used_memory_peak_perc', `${report.peakPercent.toFixed(2)}%`],
    ['used_memory_overhead', report.overhead],
    ['used_memory_startup', report.startup],
    ['used_memory_dataset', report.dataset],
    ['used_memory_dataset_perc', `${report.datasetPercent.toFixed(2)}%`],
    ['allocator_allocated', report.allocated],
    ['allocator_active', report.active],
    ['allocator_resident', report.resident],
    ['total_system_memory', total],
    ['total_system_memory_human', humanBytes(total)],
    ...scriptFields(node),
    ['maxmemory', config.maxmemory],
    ['maxmemory_human', humanBytes(config.maxmemory)],
    ['maxmemory_policy', config.maxmemoryPolicy],
    ['allocator_frag_ratio', ratio(report.active, report.allocated)],
    ['allocator_frag_bytes', report.active - report.allocated],
    ['allocator_rss_ratio', ratio(report.resident, report.active)],
    ['allocator_rss_bytes', report.resident - report.active],
    ['rss_overhead_ratio', ratio(report.rss, report.resident)],
    ['rss_overhead_bytes', report.rss - report.resident],
    ['mem_fragmentation_ratio', ratio(report.rss, report.used)],
    ['mem_fragmentation_bytes', report.rss - report.used],
    ['mem_not_counted_for_evict', node.memory.uncountedBytes()],
    ['mem_replication_backlog', report.backlog],
    ['mem_total_replication_buffers', report.backlog + report.replicas],
    ['mem_clients_slaves', report.replicas],
    ['mem_clients_normal', report.clients],
    ['mem_cluster_links', report.busLinks],
    ['mem_aof_buffer', report.appendLog],
    ['mem_allocator', 'libc'],
    ['active_defrag_running', node.compaction.effort],
    ['lazyfree_pending_objects', engine.lazyFree.pending],
    ['lazyfreed_objects', engine.lazyFree.freed],
  ];
}

/** Returns the fields for Lua, cached scripts and function libraries. */
function scriptFields({ scripting, storage }: Node): readonly Field[] {
  const { lua, scripts, count } = scripting.usage;
  const vm = scripting.functions.usedBytes;
  const { bytes, size } = storage.libraries;
  return [
    ['used_memory_lua', lua],
    ['used_memory_vm_eval', lua],
    ['used_memory_lua_human', humanBytes(lua)],
    ['used_memory_scripts_eval', scripts],
    ['number_of_cached_scripts', count],
    ['number_of_functions', scripting.functions.count],
    ['number_of_libraries', size],
    ['used_memory_vm_functions', vm],
    ['used_memory_vm_total', lua + vm],
    ['used_memory_vm_total_human', humanBytes(lua + vm)],
    ['used_memory_functions', bytes],
    ['used_memory_scripts', bytes + scripts],
    ['used_memory_scripts_human', humanBytes(bytes + scripts)],
  ];
}
