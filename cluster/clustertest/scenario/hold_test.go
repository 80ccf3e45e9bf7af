package scenario_test

import (
	"crypto/rand"
	"fmt"
	"slices"
	"strings"
	"sync/atomic"
	"testing"
	"time"

	"github.com/musterdb/muster/cluster/clustertest/fixture"
	"github.com/musterdb/muster/cluster/node"
	"github.com/musterdb/muster/cluster/replica"
	"github.com/musterdb/muster/query/ast"
	"github.com/musterdb/muster/query/write"
	"github.com/musterdb/muster/storage/schema"
	"github.com/musterdb/muster/storage/testseed"
)

// waits expects that a due mail stays unsent, and that the reason is shown.
func (f *mailing) waits(why string) {
	f.Helper()
	f.shows(why)
	isRaised := func() bool {
		return slices.ContainsFunc(f.node.Status().Alarms, func(a string) bool { return strings.Contains(a, "shop sends nothing") && strings.Contains(a, why) })
	}
	if !fixture.Eventually(isRaised) {
		f.Errorf("the alarms are %q", f.node.Status().Alarms)
	}
	f.mu.Lock()
	defer f.mu.Unlock()
	if len(f.received) > 0 {
		f.Fatalf("%q went out", f.received)
	}
}

func TestBaseWithoutRoomSendsNothing(t *testing.T) {
	for _, lacking := range []string{"disk", "memory", "quota"} {
		t.Run(lacking, func(t *testing.T) {
			if lacking != "disk" {
				testseed.SkipIfQuick(t)
			}
			f := newChanneled(t)
			var disk, memory atomic.Int64 // GiB in use, of 100
			f.cfg.Disk = replica.DiskConfig{Watermark: 20 << 30, Ballast: -1, Every: -1, Free: func(string) (uint64, error) { return uint64(100-disk.Load()) << 30, nil }}
			f.cfg.Memory = 100 << 30
			f.cfg.Resident = func() int64 { return memory.Load() << 30 }
			f.restart()
			f.do("CREATE LIVE SEGMENT s AS REACHABLE BY mail; CREATE TRIGGER t ON EVENT open AFTER 1h WITH (channel = mail); TRACK open FOR 'a'; TRACK open FOR 'b'")
			f.do("CREATE CAMPAIGN w FOR TRUE WITH (channel = mail, at = now() + 1h); SEND CAMPAIGN w")
			switch lacking {
			case "disk":
				disk.Store(90)
			case "memory":
				memory.Store(90)
			default:
				for i := range 60 {
					f.do(fmt.Sprintf("UPSERT CONTACT 'big%d' SET note = '%s'", i, strings.Repeat(rand.Text(), 2000)))
				}
				f.do("ALTER BASE shop WITH (quota = 1MB)")
			}
			isRefused := func() bool {
				_, err := ask(f.s, "shop", "UPSERT CONTACT 'no' SET ok = FALSE")
				return err != nil
			}
			if !fixture.Eventually(isRefused) {
				t.Fatal("no write is refused")
			}
			f.pass(2 * time.Hour)
			f.waits(lacking)
			_, err := f.node.ChangeSchema(t.Context(), "shop", func(now *schema.Schema) (*schema.Schema, error) {
				return write.WithRefusals(ast.Ident{Name: "other"}, now, 0), nil
			})
			if err != nil {
				t.Errorf("a new table of refusals: %v", err)
			}
			f.do("UNSUBSCRIBE CONTACT 'a' FROM mail; PAUSE CAMPAIGN w; CANCEL CAMPAIGN w")
			f.waits(lacking)
			disk.Store(0)
			memory.Store(0)
			f.do("ALTER BASE shop WITH (quota = none)")
			f.shows("active | 1 | 0 |")
			f.shows("refusal 1")
		})
	}
}

func TestStopsOutlastAFreeze(t *testing.T) {
	for _, ending := range []string{"thaw", "reshard", "move"} {
		t.Run(ending, func(t *testing.T) {
			if ending != "thaw" {
				testseed.SkipIfQuick(t)
			}
			f := newRestoring(t)
			f.createSenders()
			f.do("ALTER BASE shop WITH (frozen = true)")
			f.backUpBase("shop")
			f.do(stopSenders)
			switch ending {
			case "thaw":
				f.do("ALTER BASE shop WITH (frozen = false)")
			case "move":
				f.cfg.Dir = t.TempDir()
				f.restart()
				fallthrough
			default:
				f.resume(f.restore(node.OnlineRestore{Replace: true, Spread: 1}))
			}
			f.hasOnlyStoppedSenders()
		})
	}
}

// The base was frozen after createSenders and stopSenders.
func TestFreezeFromBeforeTheUpgradeThaws(t *testing.T) {
	f, _ := newUpgraded(t, "15-frozen-senders")
	f.says("SHOW CAMPAIGNS", "frozen")
	f.do("ALTER BASE shop WITH (frozen = false)")
	f.hasOnlyStoppedSenders()
}

// The base was frozen and backed up, and a campaign to a and b has become due since. The address of a is +48 600 100 200, and
// +48600100200 has unsubscribed. Only the upgrade matches the two.
func TestMailWaitsForTheUpgradeOfRefusals(t *testing.T) {
	for _, ending := range []string{"thaw", "move"} {
		t.Run(ending, func(t *testing.T) {
			testseed.SkipIfQuick(t)
			f, _ := newUpgraded(t, "15-frozen-campaign")
			if ending == "thaw" {
				f.do("ALTER BASE shop WITH (frozen = false)")
			} else {
				f.cfg.Dir = t.TempDir()
				f.restart()
				f.resume(f.restore(node.OnlineRestore{Replace: true}))
			}
			const oneSentOneHeldBack = "done | 1 | 2 | 0 | 0 | 1 | 1 |"
			if !fixture.Eventually(func() bool { return strings.Contains(f.do("SHOW CAMPAIGNS"), oneSentOneHeldBack) }) {
				t.Error(f.do("SHOW CAMPAIGNS"))
			}
		})
	}
}

func TestFullDiskAllowsSuppressingAndRevoking(t *testing.T) {
	f := newChanneled(t)
	f.do("CREATE TOKEN leaked ROLES read, export ON shop")
	var disk atomic.Int64 // GiB in use, of 100
	f.cfg.Disk = replica.DiskConfig{Watermark: 20 << 30, Ballast: -1, Every: -1, Free: func(string) (uint64, error) { return uint64(100-disk.Load()) << 30, nil }}
	f.restart()
	disk.Store(90)
	f.refuses("CREATE TOKEN another ROLES read ON shop", "disk")
	f.do("DELETE CONTACT 'b' NOW SUPPRESS (id, email)")
	f.answers("COUNT id = 'b'", "0")
	f.do("REVOKE export ON shop FROM leaked; DROP TOKEN leaked")
	f.do("ALTER BASE shop WITH (quota = 1MB)")
}
