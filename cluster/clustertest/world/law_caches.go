package world

import (
	"slices"
	"time"
)

// Part of law 1: the caches that queries read agree with the rules that senders evaluate.

// judgeCaches is for the end of a history, when nothing is written any more.
func (w *world) judgeCaches() {
	faults, err := w.deployment.CacheFaults(w.anyNode(), shopBase)
	if err != nil {
		w.violate(requestFailed, nil, "comparing the caches: %s", err)
	}
	for _, fault := range faults {
		w.violate(wrongCache, nil, "%s", fault)
	}
}

// auditCaches looks at a node that has just restarted, since a later write or restore may repair what its crash has left.
// People go on writing, and a cache follows a write that was cut off a little later. So only a difference that lasts is a violation.
func (w *world) auditCaches(node int) {
	const looks = 5 // a second apart
	began := time.Now()
	var lasting []string
	for look := range looks {
		var faults []string
		var err error
		w.outside(func() { faults, err = w.deployment.CacheFaults(node, shopBase) })
		if err != nil { // there is no leader yet, or the base is being replaced
			return
		}
		if look == 0 {
			w.AuditedCrashes++
			lasting = faults
		}
		lasting = where(lasting, func(fault string) bool { return slices.Contains(faults, fault) })
		if len(lasting) == 0 {
			return
		}
		w.sleep(time.Second)
	}
	// A base that is frozen or short of space cannot store its caches.
	if !anyOverlaps(w.interruptions, began.Add(time.Millisecond), time.Now()) {
		w.violate(wrongCache, circumstances{"after-kill"}, "%s", lasting[0])
	}
}
