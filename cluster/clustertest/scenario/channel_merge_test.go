package scenario_test

import (
	"strings"
	"testing"

	"github.com/musterdb/muster/storage/testseed"
)

func TestMergeKeepsANo(t *testing.T) {
	f := newChanneled(t)
	f.do("CREATE ATTRIBUTE state TEXT; CREATE OBJECT letter (wanted BOOL); CREATE EVENT answer (given BOOL); CREATE SEGMENT agreed AS ok")
	const saidNo, refused = "UPSERT CONTACT 'from#' SET ok = FALSE", "UNSUBSCRIBE CONTACT 'from#' FROM mail AT now() - 1h"
	// The word is what the target has afterwards: reachable, consent, refused and the reason.
	const reachable, merged = "true | true | false", "false | true | true | merged"
	const (
		lifted  = saidNo + ", email = 'INTO#'; SUBSCRIBE CONTACT 'into#' TO mail; "
		letters = "UPSERT OBJECT letter 'l' FOR 'into#' (wanted = TRUE); UPSERT OBJECT letter 'l' FOR 'from#' "
	)
	for name, c := range map[string]struct{ consent, given, word string }{
		"a false consent":       {"ok", saidNo, merged},
		"at the same address":   {"ok", saidNo + ", email = 'INTO#'", merged},
		"beside a subscription": {"ok", saidNo + "; SUBSCRIBE CONTACT 'into#' TO mail", merged},
		"through a segment":     {"IN SEGMENT agreed", saidNo, merged},
		"in a text":             {"state = 'in'", "UPSERT CONTACT 'from#' SET state = 'out'; UPSERT CONTACT 'into#' SET state = 'in'", merged},
		"in an object":          {"count(letter[wanted]) > 0", "UPSERT OBJECT letter 'l' FOR 'from#' (wanted = FALSE); UPSERT OBJECT letter 'l' FOR 'into#' (wanted = TRUE)", merged},
		"a refusal":             {"ok", refused + " REASON 'phoned'", "false | true | true | phoned"},
		"the own reason stays":  {"ok", saidNo + "; UNSUBSCRIBE CONTACT 'into#' FROM mail AT now() - 1d", "true | unsubscribed"},

		"the only no is lifted":     {"ok AND count(letter[wanted]) > 0", lifted + letters + "(wanted = TRUE)", reachable},
		"one of two noes is lifted": {"ok AND count(letter[wanted]) > 0", lifted + letters + "(wanted = FALSE)", merged},

		"an unknown consent":   {"coalesce(ok, FALSE)", "UPSERT CONTACT 'from#' SET ok = NULL", reachable},
		"never asked":          {"state = 'in'", "UPSERT CONTACT 'from#' SET state = 'not_subscribed'; UPSERT CONTACT 'into#' SET state = 'in'", reachable},
		"a missing event":      {"DID answer", "TRACK answer FOR 'into#'", reachable},
		"a later event":        {"last(answer).given", "TRACK answer FOR 'from#' AT now() - 1d (given = FALSE); TRACK answer FOR 'into#' (given = TRUE)", reachable},
		"a later subscription": {"ok", refused + "; SUBSCRIBE CONTACT 'into#' TO mail", reachable},
		"a dead address":       {"ok", refused + " REASON 'bounced'", reachable},
		"a no that is copied":  {"ok", saidNo + "; UPSERT CONTACT 'into#' SET ok = NULL", "false | false | false"},
	} {
		own := strings.NewReplacer("#", " "+name).Replace
		f.do("ALTER CHANNEL mail CONSENT (" + c.consent + ")")
		f.do(own("UPSERT CONTACT 'from#' SET email = 'from#', ok = TRUE; UPSERT CONTACT 'into#' SET email = 'into#', ok = TRUE; " + c.given))
		f.do(own("MERGE CONTACT 'from#' INTO 'into#'"))
		if got := f.do(own("SHOW CHANNELS OF CONTACT 'into#'")); !strings.Contains(got, c.word) {
			t.Errorf("%s: the target has %s; want %s", name, got, c.word)
		}
	}
}

func TestMergedNoStopsAWaitingMail(t *testing.T) {
	testseed.SkipIfQuick(t)
	f := newCampaigning(t)
	f.do("CREATE CAMPAIGN c FOR n < 2 WITH (channel = mail, at = now() + 1d); SEND CAMPAIGN c; UPDATE contacts SET opt_in = FALSE WHERE n IN (0, 2)")
	f.says("MERGE CONTACT 'c0' INTO 'c100'", "unsubscribed from 1 channel")
	f.do("ALTER CAMPAIGN c UNSET (at)")
	f.becomes("done | 2 | 2 | 0 | 0 | 1 | 1 |")
	f.do("MERGE CONTACT 'c2' INTO 'c1'")
	f.answers("SELECT contact FROM sent", "c1")
	f.do("SUBSCRIBE CONTACT 'c100' TO mail; MERGE CONTACT 'c0' INTO 'c100'")
	f.answers("SELECT id FROM contacts WHERE NOT REACHABLE BY mail", "c1")
}
