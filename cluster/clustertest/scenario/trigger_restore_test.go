package scenario_test

import (
	"bytes"
	"log/slog"
	"path/filepath"
	"slices"
	"strings"
	"testing"
	"time"

	"github.com/musterdb/muster/query/phrase"
)

// withCarts adds the live segment idle, which a contact enters an hour after their cart. It returns the part of CREATE TRIGGER
// between the name and the options.
func (f *clocked) withCarts() (onIdle string) {
	f.do("CREATE EVENT cart (); CREATE LIVE SEGMENT idle AS DID cart BEFORE 1h AGO")
	return strings.Replace(f.entered, "adult", "idle", 1)
}

// backUp returns a function that replaces the server by one on the backup of now.
func (f *clocked) backUp() (restore func()) {
	start := f.backUpPaused()
	return func() {
		start()
		f.resumeRestored()
	}
}

// resumeRestored resumes the triggers and campaigns that the start of a restored folder has paused.
func (f *clocked) resumeRestored() {
	cat := f.node.Catalog()
	for _, t := range cat.AllTriggers() {
		switch {
		case !strings.HasPrefix(t.Reason, "restored from a backup"), !cat.Trigger(t.Base, t.Name).Paused:
		case t.Campaign != nil:
			f.do("RESUME CAMPAIGN " + phrase.WholeName(t.Campaign.Name))
		default:
			f.do("RESUME TRIGGER " + phrase.WholeName(t.Name))
		}
	}
}

// backUpPaused is backUp for a test that resumes the triggers itself.
func (f *clocked) backUpPaused() (restore func()) {
	dir := filepath.Join(f.TempDir(), "copy")
	if err := f.s.Backup(f.Context(), dir); err != nil {
		f.Fatal(err)
	}
	return func() {
		f.cfg.Dir = dir
		f.restart()
	}
}

// takeKeys returns the keys that were received since the last call, sorted.
func (f *triggered) takeKeys() []string {
	f.mu.Lock()
	defer f.mu.Unlock()
	keys := slices.Sorted(slices.Values(f.keys))
	f.keys = nil
	return keys
}

func TestWhatTimeCausesKeepsItsKeyAfterARestore(t *testing.T) {
	for name, options := range map[string]string{"plain": "", "guarded": " WITH (once = TRUE)"} {
		t.Run(name, func(t *testing.T) {
			t.Parallel()
			f := newClocked(t)
			f.do("CREATE TRIGGER t" + f.withCarts() + options + "; TRACK cart FOR 'a'; TRACK cart FOR 'b'")
			restore := f.backUp()
			f.set(20, "a", "b") // in the copy the feeds lack these, so the numbers differ
			f.pass(61 * time.Minute)
			f.gets(2, "a:entered", "b:entered")
			first := f.takeKeys()

			f.pass(72 * time.Hour)
			restore()
			f.gets(2, "a:entered", "b:entered")
			if again := f.takeKeys(); !slices.Equal(again, first) || first[0] == first[1] {
				t.Errorf("the copy has sent the keys %q; want the original's two, %q", again, first)
			}
		})
	}
}

func TestAClockThatWasSetBackGivesNewKeys(t *testing.T) {
	t.Parallel()
	f := newClocked(t)
	f.do("CREATE TRIGGER t" + strings.Replace(f.withCarts(), " ENTERED", "", 1) + "; TRACK cart FOR 'a'")
	f.pass(2 * time.Hour)
	f.gets(1, "a:entered")
	f.pass(-90 * time.Minute)
	f.set(1, "a")
	f.gets(2, "a:left")
	f.restart()  // which saves the position
	f.backUp()() // the epoch must be in the image
	f.pass(2 * time.Hour)
	f.gets(3, "a:entered")
	if keys := f.takeKeys(); len(slices.Compact(slices.Clone(keys))) != 3 {
		t.Errorf("the keys are %q; want three different ones, though both entries were due at the same instant", keys)
	}
}

func TestResumeSkipsWhatWasToBeSentBefore(t *testing.T) {
	// The carts are of 12:00 and 14:00, so the contacts enter at 13:00 and 15:00. The server is lost at 14:30.
	for options, want := range map[string][]string{
		"batch = 1":                        {"late:entered"},
		"after = 1h":                       {"late:entered"},
		"after = 2h":                       {"early:entered", "late:entered"},
		"hours = '13:30-23:00'":            {"late:entered"},
		"hours = '14:45-23:00'":            {"early:entered", "late:entered"},
		"hours = '09:30-23:00', zone = tz": {"late:entered"},
		"hours = '10:45-23:00', zone = tz": {"early:entered", "late:entered"},
	} {
		t.Run(options, func(t *testing.T) {
			t.Parallel()
			f := newClocked(t)
			f.do("UPSERT CONTACT 'early' SET tz = '-04:00'; CREATE TRIGGER t" + f.withCarts() + " WITH (" + options + "); PAUSE TRIGGER t; TRACK cart FOR 'early'")
			f.pass(2 * time.Hour)
			f.do("TRACK cart FOR 'late'")
			f.pass(4 * time.Hour)
			f.do("RESUME TRIGGER t SKIP BEFORE now() - 210m")
			f.gets(len(want), want...)
		})
	}
}

func TestSkipOutlastsAReplacementAndEndsWithAPosition(t *testing.T) {
	t.Parallel()
	f := newClocked(t)
	f.reject.Store(true)
	f.do("CREATE TRIGGER t" + f.entered + " WITH (after = 1h, retry = 1ms)")
	start := f.node.Catalog().AllTriggers()[0].Position
	f.set(20, "parked")
	f.pass(time.Hour)
	f.shows("| 0 | 1 |")
	f.reject.Store(false)
	f.set(20, "waits")
	f.pass(time.Minute)
	f.refuses("RESUME TRIGGER t SKIP BEFORE now() + 1s", "between 1970 and now")
	f.do("PAUSE TRIGGER t; RESUME TRIGGER t SKIP BEFORE now(); ALTER TRIGGER t UNSET (after); CREATE OR REPLACE TRIGGER t" + f.entered)
	f.gets(1, "waits:entered")
	f.do("RESUME TRIGGER t FROM '" + start + "'")
	f.gets(3, "parked:entered", "waits:entered")
}

func TestFirstStartOfACopyLogsHowToResume(t *testing.T) {
	t.Parallel()
	f := newClocked(t)
	f.do("CREATE TRIGGER t" + f.entered + "; CREATE TRIGGER idle" + f.entered + " WITH (paused)")
	restore := f.backUpPaused()
	var logged bytes.Buffer
	f.cfg.Logger = slog.New(slog.NewTextHandler(&logged, nil))
	restore()
	f.restart()
	f.cfg.Logger = nil
	f.restart()
	if n := strings.Count(logged.String(), "triggers are paused"); n != 1 || !strings.Contains(logged.String(), `resume="RESUME TRIGGER t"`) {
		t.Errorf("two starts have warned %d times; want once, of one trigger:\n%s", n, &logged)
	}
}

// The trigger t is on the segment of withCarts, and has sent the entry of the contact before.
func TestKeysOutlastTheUpgrade(t *testing.T) {
	t.Parallel()
	f := newClocked(t)
	notes := f.upgrade("10-sent-transition").Notes
	start, first := notes["start"], []string{notes["key"]}
	// The node tells the shards of the new version at its next refresh.
	sch, _ := f.node.Schema("shop")
	if err := f.node.RefreshLive(t.Context(), sch); err != nil {
		t.Fatal(err)
	}
	f.do("RESUME TRIGGER t FROM '" + start + "'")
	f.gets(2, "before:entered")
	if again := f.takeKeys(); !slices.Equal(again, first) {
		t.Errorf("the transition has the key %q after the upgrade; want %q, as before it", again, first)
	}

	// The segment is older than the upgrade, and must get keys that outlast a restore all the same.
	f.do("TRACK cart FOR 'after'")
	f.restart() // which saves the position
	restore := f.backUp()
	f.pass(2 * time.Hour)
	f.gets(3, "after:entered")
	first = f.takeKeys()
	f.pass(time.Hour)
	restore()
	f.gets(3, "after:entered")
	if again := f.takeKeys(); !slices.Equal(again, first) {
		t.Errorf("the copy has sent the key %q; want the original's, %q", again, first)
	}
}

func TestFromNowSendsNothingThatARefreshHasYetToFind(t *testing.T) {
	for _, condition := range []string{"(now() - at) / 1m > 30", "IN TOP 1 BY count(cart BEFORE 30m AGO) AMONG DID cart BEFORE 30m AGO"} {
		t.Run(condition, func(t *testing.T) {
			t.Parallel()
			f := newClocked(t)
			f.do("CREATE EVENT cart (); UPSERT CONTACT 'a' SET at = now(); TRACK cart FOR 'a'; CREATE LIVE SEGMENT s AS age = 99 OR " + condition + " REFRESH EVERY 2s")
			f.do("CREATE TRIGGER t" + strings.Replace(f.entered, "adult", "s", 1))
			f.close()
			f.pass(time.Hour)
			f.cfg.PauseTriggers = true
			f.open()
			f.do("RESUME TRIGGER t FROM NOW")
			sch, _ := f.node.Catalog().Base("shop")
			if err := f.node.RefreshLive(t.Context(), sch); err != nil {
				t.Fatal(err)
			}
			f.answers("COUNT IN SEGMENT s", "1")
			f.pass(time.Second)
			f.set(99, "new")
			f.gets(1, "new:entered")
		})
	}
}
