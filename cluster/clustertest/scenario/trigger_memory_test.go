package scenario_test

import (
	"fmt"
	"regexp"
	"strconv"
	"strings"
	"sync/atomic"
	"testing"
	"time"

	"github.com/musterdb/muster/cluster/clustertest/fixture"
	"github.com/musterdb/muster/cluster/intake"
	"github.com/musterdb/muster/storage/testseed"
)

// withMemory restarts the server with a limit, of which it uses what the result says, and gives it contacts with a rising score.
func (f *clocked) withMemory(limit int64, contacts int) (resident *atomic.Int64) {
	resident = new(atomic.Int64)

	var rows strings.Builder
	for i := range contacts {
		fmt.Fprintf(&rows, `{"id": "c%d", "age": 1, "score": %[1]d}`+"\n", i)
	}
	if _, err := f.s.Ingest(f.Context(), intake.Request{Base: "shop", Target: "contacts", Body: strings.NewReader(rows.String())}); err != nil {
		f.Fatal(err)
	}
	f.cfg.Memory, f.cfg.Resident = limit, resident.Load
	f.restart()
	return resident
}

// storageOf returns the bytes that SHOW STORAGE has for a trigger.
func (f *clocked) storageOf(trigger string) int {
	f.Helper()
	shown := f.do("SHOW STORAGE")
	row := regexp.MustCompile(`trigger \| ` + trigger + ` \| (\d+)`).FindStringSubmatch(shown)
	if row == nil {
		f.Fatalf("SHOW STORAGE has no row for the trigger %s:\n%s", trigger, shown)
	}
	bytes, _ := strconv.Atoi(row[1])
	return bytes
}

func TestWaitingTransitionsStayWithinTheirMemory(t *testing.T) {
	testseed.SkipIfQuick(t)
	t.Parallel()
	const limit, pool, page = 16 << 20, 1 << 20, 210_000
	f := newClocked(t)
	resident := f.withMemory(limit, 12_000)
	f.do("CREATE TRIGGER t" + f.entered + " WITH (after = 1d, batch = 1000); UPDATE contacts SET age = 20 WHERE age = 1")
	f.shows("memory is short")
	if bytes := f.storageOf("t"); bytes < pool || bytes > pool+page {
		t.Errorf("the trigger holds %d bytes; want the pool of %d, and at most a page more", bytes, pool)
	}

	f.answers("ALTER TRIGGER t UNSET (after) WITH (dry_run)", "hold back 0 and leave 0 waiting; up to ")

	// The trigger cannot read these before the first transitions are due, and must know of them all the same.
	f.do("UPDATE contacts SET age = 1 WHERE score >= 10; UPDATE contacts SET age = 20 WHERE id = 'c10'")
	resident.Store(limit * 9 / 10)
	for end := time.Now().Add(time.Minute); ; time.Sleep(5 * time.Millisecond) { // the memory is sampled
		if hint := hintOf(f.s, "UPSERT CONTACT 'old' SET score = 1"); hint != "" {
			if want := "1 MiB of transitions that wait in triggers"; !strings.Contains(hint, want) {
				t.Errorf("a write is refused with the hint %q; want one with %q", hint, want)
			}
			break
		} else if time.Now().After(end) {
			t.Fatal("no write is refused")
		}
	}
	resident.Store(limit * 3 / 4)
	f.pass(24 * time.Hour)
	f.shows("| 0 | null | 11990 | overtaken 11990")
	f.gets(11, "c0:entered", "c10:entered", "c1:entered", "c2:entered", "c3:entered", "c4:entered", "c5:entered", "c6:entered", "c7:entered", "c8:entered", "c9:entered")
	for end := time.Now().Add(time.Minute); ; time.Sleep(5 * time.Millisecond) { // the sender renews its status after the delivery
		shown := f.do("SHOW TRIGGERS")
		if f.storageOf("t") == 0 && !strings.Contains(shown, "memory") {
			break
		}
		if time.Now().After(end) {
			t.Fatalf("the trigger holds %d bytes; want none, and no word of memory in\n%s", f.storageOf("t"), shown)
		}
	}
}

func TestTriggersReadLittleWhileMemoryIsLow(t *testing.T) {
	t.Parallel()
	const limit, twoPages = 1 << 30, 420_000
	f := newClocked(t)
	f.withMemory(limit, 4000).Store(limit * 3 / 4)
	for name, options := range map[string]string{"checks": "after = 1d", "slow": "rate = 1 PER 1d"} {
		f.do("CREATE TRIGGER " + name + f.entered + " WITH (" + options + ")")
	}
	f.do("UPDATE contacts SET age = 20 WHERE age = 1")
	if !fixture.Eventually(func() bool { return strings.Count(f.do("SHOW TRIGGERS"), "memory is short") >= 2 }) {
		t.Fatalf("not both triggers stop reading:\n%s", f.do("SHOW TRIGGERS"))
	}
	if checks, slow := f.storageOf("checks"), f.storageOf("slow"); max(checks, slow) > twoPages {
		t.Errorf("the triggers hold %d and %d bytes; want at most %d each", checks, slow, twoPages)
	}
}
