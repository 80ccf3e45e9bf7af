package scenario_test

import (
	"fmt"
	"strings"
	"testing"
	"time"

	"github.com/musterdb/muster/storage/testseed"
)

func newFlowing(t *testing.T) *mailing {
	f := newChanneled(t)
	f.do("ALTER EVENT sent ADD (step INT); CREATE EVENT cart (sku TEXT); CREATE EVENT purchase; CREATE EVENT spared (trigger TEXT, step INT)")
	f.do("CREATE LIVE SEGMENT shopping AS DID cart AND NOT DID purchase")
	return f
}

// hasSent waits until so many mails are delivered, and compares the contact and the step of all.
func (f *mailing) hasSent(mails ...string) {
	f.Helper()
	f.shows(fmt.Sprintf("active | %d | 0 |", len(mails)))
	f.answers("SELECT concat(contact, step) FROM sent ORDER BY 1", mails...)
}

func TestFlowStepsShareEntryExitAndPause(t *testing.T) {
	for _, on := range []string{"SEGMENT shopping ENTERED", "EVENT cart WHERE NOT DID purchase"} {
		t.Run(on, func(t *testing.T) {
			f := newFlowing(t)
			f.do("CREATE TRIGGER t ON " + on + " WITH (channel = mail, record = sent, once = TRUE, expires = 12h) THEN AFTER 1d WHERE (NOT DID open) THEN AFTER 2d")
			f.do("TRACK cart FOR 'a'; TRACK cart FOR 'b'; TRACK cart FOR 'twin'; TRACK cart FOR 'no'")
			f.hasSent("a1", "b1", "twin1")
			f.shows("| 3 | after 3 | 1 | consent 1")
			f.do("UPSERT CONTACT 'no' SET ok = TRUE; TRACK open FOR 'b'; TRACK purchase FOR 'twin'; PAUSE TRIGGER t")
			f.pass(25 * time.Hour)
			f.backUp()()
			f.shows("paused | 3 |")
			f.do("RESUME TRIGGER t")
			f.hasSent("a1", "a2", "b1", "twin1")
			f.shows("step 1")
			f.refuses("DROP EVENT open", "used by the trigger")
			f.do("ALTER TRIGGER t SET (batch = 7); UNSUBSCRIBE CONTACT 'a' FROM mail")
			f.restart()
			f.pass(47 * time.Hour)
			f.shows("| 2 | after 2 |")
			f.pass(time.Hour)
			f.hasSent("a1", "a2", "b1", "b3", "twin1")
			f.shows("refusal 1, step 1 | 9 | THEN AFTER 1d WHERE (NOT DID open) THEN AFTER 2d")
		})
	}
}

func TestFlowFollowsMergesAndChanges(t *testing.T) {
	f := newFlowing(t)
	f.do("CREATE TRIGGER t ON EVENT cart AS c" + f.to + " WITH (record = sent, paused = TRUE) THEN AFTER 1d WHERE (c.sku = 'hat') THEN AFTER 1d")
	f.shows("paused")
	version := f.trigger("t").Version()
	f.do("RESUME TRIGGER t; TRACK cart FOR 'a' (sku = 'hat')")
	f.hasSent("a1")
	f.do("MERGE CONTACT 'a' INTO 'b'; ALTER TRIGGER t SET (if_version = '" + version + "') THEN AFTER 1h WHERE (c.sku = 'hat') THEN AFTER 1d")
	f.refuses("ALTER TRIGGER t SET (batch = 1, if_version = '"+version+"')", "was changed")
	f.refuses("ALTER EVENT cart sku TYPE BOOL", "the trigger t would not be valid with sku as BOOL")
	f.pass(time.Hour)
	f.hasSent("b1", "b2")
	f.warns("ALTER TRIGGER t UNSET (steps)", "ends with step 1")
	f.shows("| 0 | null | 1 | dropped 1")
}

func TestFlowHoldsOutOnceForAllSteps(t *testing.T) {
	f := newFlowing(t)
	f.do("CREATE TRIGGER t ON EVENT cart" + f.to + " WITH (record = sent, holdout = 50, record_holdout = spared, once = TRUE) THEN AFTER 0s")
	spared := strings.Fields(f.do("SELECT id FROM contacts WHERE bucket('t') < 5000 ORDER BY 1"))
	var mails []string
	for id := range strings.FieldsSeq(f.do("SELECT id FROM contacts WHERE bucket('t') >= 5000 ORDER BY 1")) {
		mails = append(mails, id+"1", id+"2")
	}
	for range 2 {
		for id := range strings.FieldsSeq(f.do("SELECT id FROM contacts")) {
			f.do("TRACK cart FOR '" + id + "'")
		}
	}
	f.shows(fmt.Sprintf("once 7, holdout %d |", len(spared)))
	f.hasSent(mails...)
	f.answers("SELECT contact FROM spared WHERE trigger = 't' AND step = 1 ORDER BY 1", spared...)
	f.refuses("CREATE TRIGGER u ON EVENT spared"+f.to+" WITH (record = cart)", "t records spared")
	f.refuses("CREATE TRIGGER u ON SEGMENT shopping"+f.to+" THEN AFTER 1d", "sends both")
	f.refuses("ALTER TRIGGER t SET (holdout = 100)", "below 100")
}

func TestFlowOnASegmentGoesOnAtTheTargetOfAMerge(t *testing.T) {
	testseed.SkipIfQuick(t)
	for name, c := range map[string]struct{ before, options, between, want string }{
		"enters":           {"COUNT", "", "COUNT", "b1 b2 b3"},
		"enters once":      {"COUNT", ", once = TRUE", "COUNT", "b1 b2 b3"},
		"is a member":      {"TRACK cart FOR 'b'", "", "COUNT", "b1"},
		"was never mailed": {"TRACK cart FOR 'b'", ", once = TRUE", "COUNT", "b1 b2 b3"},
		"stays out":        {"TRACK purchase FOR 'b'", "", "COUNT", "b1"},
		"is behind":        {"COUNT", "", "PAUSE TRIGGER t; TRACK cart FOR 'b'", "b1 b2 b3"},
		"by a third":       {"COUNT", "", "MERGE CONTACT 'a' INTO 'via'; MERGE CONTACT 'via' INTO 'b'", "b1 b2 b3"},
	} {
		t.Run(name, func(t *testing.T) {
			f := newFlowing(t)
			f.do(c.before)
			f.do("CREATE TRIGGER t ON SEGMENT shopping ENTERED WITH (channel = mail, record = sent" + c.options + ") THEN AFTER 1d THEN AFTER 0s")
			f.do("TRACK cart FOR 'a'")
			f.hasSent("a1")
			f.do(c.between + "; MERGE CONTACT 'a' INTO 'b'")
			if c.between != "COUNT" {
				f.backUp()()
				f.do("RESUME TRIGGER t")
			}
			f.pass(25 * time.Hour)
			f.shows("| 0 | null |")
			f.hasSent(strings.Fields(c.want)...)
		})
	}
}

func TestFlowDrawsItsHoldoutAtTheEntry(t *testing.T) {
	f := newFlowing(t)
	f.do("CREATE TRIGGER t ON EVENT cart" + f.to + " WITH (record = sent, holdout = 50) THEN AFTER 1d")
	mailed, spared := f.do("SELECT min(id) FROM contacts WHERE bucket('t') >= 5000"), f.do("SELECT min(id) FROM contacts WHERE bucket('t') < 5000")
	f.do("TRACK cart FOR '" + mailed + "'")
	f.hasSent(mailed + "1")
	f.do("MERGE CONTACT '" + mailed + "' INTO '" + spared + "'")
	f.pass(25 * time.Hour)
	f.hasSent(spared+"1", spared+"2")
}

func TestAMergeDoesNotWelcomeAMember(t *testing.T) {
	for _, option := range []string{"once = FALSE", "once = TRUE", "every = 30d"} {
		t.Run(option, func(t *testing.T) {
			f := newFlowing(t)
			f.do("TRACK cart FOR 'b'")
			f.do("CREATE TRIGGER t ON SEGMENT shopping ENTERED WITH (channel = mail, after = 1d, " + option + ")")
			f.do("TRACK cart FOR 'a'")
			f.shows("| 1 | after 1 |")
			f.do("MERGE CONTACT 'a' INTO 'b'")
			f.shows("| 0 | null | 1 | overtaken 1")
		})
	}
}

func TestAMergeStartsAFlowOnlyForThoseWhoHaveNotHadIt(t *testing.T) {
	f := newFlowing(t)
	f.do("CREATE TRIGGER t ON SEGMENT shopping ENTERED WITH (channel = mail, record = sent) THEN AFTER 0s")
	f.do("TRACK cart FOR 'a'; TRACK cart FOR 'visitor'")
	f.hasSent("a1", "a2")
	f.shows("address 1")
	f.backUp()()
	f.do("RESUME TRIGGER t; MERGE CONTACT 'a' INTO 'u'; MERGE CONTACT 'visitor' INTO 'b'")
	f.shows("overtaken 1")
	f.hasSent("b1", "b2", "u1", "u2")
	f.do("TRACK purchase FOR 'u'; DELETE FROM purchase WHERE contact = 'u'")
	f.hasSent("b1", "b2", "u1", "u1", "u2", "u2")
}

func TestAMergeLeavesOneFlowOnEventsUnderOnce(t *testing.T) {
	for _, order := range [][2]string{{"a", "b"}, {"b", "a"}} {
		ahead, behind := order[0], order[1]
		t.Run(ahead, func(t *testing.T) {
			f := newFlowing(t)
			f.do("CREATE TRIGGER t ON EVENT cart WITH (channel = mail, record = sent, once = TRUE) THEN AFTER 1d THEN AFTER 1d")
			f.do("TRACK cart FOR '" + ahead + "'")
			f.hasSent(ahead + "1")
			f.pass(25 * time.Hour)
			f.do("TRACK cart FOR '" + behind + "'")
			f.shows("active | 3 |")
			f.do("MERGE CONTACT 'a' INTO 'b'")
			f.shows("| 1 | after 1 | 1 | once 1")
			f.pass(25 * time.Hour)
			f.hasSent("b1", "b1", "b2", "b3")
		})
	}
}

func TestAConditionSeesTheStepThatAMailHasCopied(t *testing.T) {
	f := newFlowing(t)
	f.do("CREATE EVENT lesson (step INT); CREATE TRIGGER t ON EVENT lesson AS l WHERE NOT DID sent[step = l.step] WITH (channel = mail, record = sent)")
	f.do("TRACK lesson FOR 'a' (step = 4)")
	f.hasSent("a4")
	f.do("TRACK lesson FOR 'a' (step = 4)")
	f.shows("condition 1")
}
