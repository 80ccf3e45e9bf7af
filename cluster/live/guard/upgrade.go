package guard

import "slices"

// upgrade brings a queue from before data format 14 under Settings.Identity. The first sender that opens it with that setting causes this,
// so all replicas do it at the same entry of the log.
func (c applier) upgrade(q *queue) {
	q.Identity = true
	q.fired = q.accountedFor()
	q.restoredAt = c.shard.RestoredBy()
	for _, it := range slices.SortedFunc(q.all, byArrival) {
		q.idBytes -= int64(len(it.Event))
		c.migrate(q, &it.Transition)
		q.idBytes += int64(len(it.Event))
	}
}
