package backups

import (
	"github.com/musterdb/muster/query/calendar"
	"github.com/musterdb/muster/query/phrase"
	"github.com/musterdb/muster/storage/schema"
)

// keepLongerRetention gives a rollback each KEEP that was lengthened since the backup, whose own would delete events that both have.
// One that was added or shortened is undone, since that may be the reason for the rollback.
//
// It edits the target, so it must come before the shards are copied.
func (o *onlineRestore) keepLongerRetention() {
	if o.replaces == 0 {
		return
	}
	for i := range o.target.Events {
		restored := &o.target.Events[i]
		present, exists := o.original.EventByID(restored.ID)
		switch name := phrase.Name(restored.Name); {
		case !exists, present.Keep == restored.Keep:
		case restored.Keep != 0 && present.Keep > restored.Keep:
			o.protector.note("the event %s still has %s, though the backup has %s; ALTER EVENT … KEEP changes that", name, describeKeep(present), describeKeep(restored))
			restored.Keep = present.Keep
		default:
			o.protector.note("the event %s has %s as in the backup, instead of %s; ALTER EVENT … KEEP changes that", name, describeKeep(restored), describeKeep(present))
		}
	}
}

func describeKeep(ev *schema.EventType) string {
	if ev.Keep == 0 {
		return "no KEEP"
	}
	return "KEEP " + calendar.FormatDuration(ev.Keep.Milliseconds())
}
