// When the figures of a node, a row of sys.node_metrics, deserve a look.
import {latency, percent, size} from "../format.js";

const slowSyncSeconds = 0.05;
const stalledSyncSeconds = 1;
/** Of a disk, of the memory or of the cores. */
export const alarmingShare = 0.9;

export function hasSlowDisk(node) {
  return node.sync_mean_seconds >= slowSyncSeconds || node.sync_stall_seconds >= stalledSyncSeconds;
}

export function usedDiskBytes(node) {
  return node.disk_total_bytes === null ? null : node.disk_total_bytes - node.disk_free_bytes;
}

/** Each continues a sentence that begins with the node's name. */
export function troubles(node) {
  const isHigh = (used, all) => all > 0 && used / all >= alarmingShare;
  const syncs = node.sync_stall_seconds >= stalledSyncSeconds
    ? `a sync has not returned for ${latency(node.sync_stall_seconds)}`
    : `syncs take ${latency(node.sync_mean_seconds)}`;
  return [
    hasSlowDisk(node) && `has a slow disk: ${syncs}`,
    isHigh(usedDiskBytes(node), node.disk_total_bytes) && `has only ${size(node.disk_free_bytes)} free on its disk`,
    isHigh(node.memory_bytes, node.memory_total_bytes) && `uses ${percent(node.memory_bytes / node.memory_total_bytes)} of its memory`,
    isHigh(node.cpu_cores_used, node.cores) && `uses ${percent(node.cpu_cores_used / node.cores)} of its cores`,
  ].filter(Boolean);
}
