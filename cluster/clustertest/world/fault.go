package world

import (
	"crypto/rand"
	"fmt"
	"strings"
	"time"
)

// longestFault is more than an election takes, and more than most mails wait.
const longestFault = 6 * time.Second

// begin adds a period to a list.
func begin(list *[]*period) (end func()) {
	p := beginPeriod()
	*list = append(*list, p)
	return p.end
}

// interrupt begins a period in which requests may be cut off.
func (w *world) interrupt() (end func()) { return begin(&w.interruptions) }

// last lets a fault last for a while, and adds that period to a list.
func (t turn) last(list *[]*period) {
	defer begin(list)()
	t.sleep(upTo(t.random, longestFault))
}

func (t turn) kill() bool {
	endInterruption := t.interrupt()
	victims := t.random.Perm(t.deployment.Nodes())
	if !t.oneIn(4) {
		victims = victims[:1]
	}
	amend := t.note(fmt.Sprint("kill -9 of the nodes ", victims))
	var restart func()
	t.outside(func() { restart = t.deployment.Kill(victims) })
	t.last(&t.interruptions)
	t.outside(restart)
	amend("started at %s", t.clock(time.Now()))
	endInterruption()
	t.auditCaches(victims[0])
	return true
}

func (t turn) cutOff() bool {
	if t.deployment.Nodes() == 1 {
		return false
	}
	victim := t.random.IntN(t.deployment.Nodes())
	amend := t.note(fmt.Sprint("node ", victim, " is cut off"))
	heal := t.deployment.Isolate(victim)
	t.last(&t.interruptions)
	heal()
	amend("until %s", t.clock(time.Now()))
	return true
}

func (t turn) fillDisks() bool {
	free := t.deployment.FillDisks()
	if free == nil {
		return false
	}
	defer t.interrupt()()
	amend := t.note("the disks are full")
	t.last(&t.shortages)
	free()
	amend("until %s", t.clock(time.Now()))
	return true
}

// exceedQuota sets the least quota, after a crawler has left more than that.
func (t turn) exceedQuota() bool {
	defer t.interrupt()()
	t.must(request{
		path: "/v1/bases/" + shopBase + "/events/page", header: map[string]string{"Content-Type": "text/csv"},
		body: crawledPages(), shown: "a crawler leaves 2 MB of events",
	})
	t.run("ALTER BASE " + shopBase + " WITH (quota = 1MB)")
	t.last(&t.shortages)
	t.run("ALTER BASE " + shopBase + " WITH (quota = none)")
	t.run("DROP EVENT IF EXISTS page")
	return true
}

// crawledPages returns 2 MB of events that cannot be compressed much.
func crawledPages() string {
	var rows strings.Builder
	rows.WriteString("contact,time,url\n")
	url := make([]byte, 2000)
	for range 500 {
		_, _ = rand.Read(url) // it never fails
		fmt.Fprintf(&rows, "crawler,%s,/%x\n", iso(time.Now()), url)
	}
	return rows.String()
}

func (w *world) setFrozen(frozen bool) {
	w.run(fmt.Sprintf("ALTER BASE %s WITH (frozen = %t)", shopBase, frozen))
}

func (t turn) freeze() bool {
	defer t.interrupt()()
	defer begin(&t.freezing)()
	t.setFrozen(true)
	t.last(&t.freezes)
	t.setFrozen(false)
	return true
}

func (t turn) mask() bool {
	t.run("ALTER ATTRIBUTE email PERSONAL", &t.masked)
	return true
}
