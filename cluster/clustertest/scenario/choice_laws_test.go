package scenario_test

import (
	"fmt"
	"math/rand/v2"
	"slices"
	"strings"
	"testing"
	"time"

	"github.com/musterdb/muster/cluster/api"
	"github.com/musterdb/muster/cluster/catalog/tables"
	"github.com/musterdb/muster/cluster/marketing/consent"
	"github.com/musterdb/muster/engine/scalar"
	"github.com/musterdb/muster/storage/testseed"
)

// The laws of the record of choices, on random histories of four ids and four addresses. Many histories share a base, each under a
// prefix of its own.

const lawChannels = `CREATE ATTRIBUTE email TEXT; CREATE ATTRIBUTE ok BOOL; CREATE EVENT answer (given BOOL); CREATE EVENT optout;
	CREATE CHANNEL mail ADDRESS email CONSENT (ok);
	CREATE CHANNEL own ADDRESS email CONSENT (ok) WITH (consent_scope = 'contact');
	CREATE CHANNEL asked ADDRESS email CONSENT (last(answer).given AND NOT DID optout)`

const lawProvider = "provider"

var lawChannelNames = []string{"mail", "own", "asked"}

// lawStep has § for the prefix of its history.
type lawStep struct {
	statement string
	verb      string
	id        string
	channel   string // of a choice; empty for all
	reason    string // by which a choice is taken back
	topic     string // of a provider's report, which has no statement
}

func drawLawHistory(r *rand.Rand) (steps []lawStep) {
	of := func(all ...string) string { return all[r.IntN(len(all))] }
	anyID := func() string { return of("1", "2", "3", "4") }
	anyAddress := func() string { return "'§" + of("a", "b", "c", "d") + "@x.example'" }
	for _, id := range []string{"1", "2", "3"} {
		statement := fmt.Sprintf("UPSERT CONTACT '§%s' SET email = %s, ok = %s; TRACK answer FOR '§%[1]s' (given = TRUE)", id, anyAddress(), of("TRUE", "TRUE", "TRUE", "FALSE", "NULL"))
		steps = append(steps, lawStep{statement: statement, verb: "write", id: id})
	}
	for i := range 4 + r.IntN(12) {
		s := lawStep{id: anyID(), verb: of("write", "write", "write", "move", "move", "event", "unsubscribe", "unsubscribe", "subscribe", "merge", "delete", "leave", "join")}
		contact := "'§" + s.id + "'"
		switch s.verb {
		case "write":
			s.statement = "UPSERT CONTACT " + contact + " SET ok = " + of("TRUE", "TRUE", "FALSE", "FALSE", "NULL")
		case "move":
			s.statement = "UPSERT CONTACT " + contact + " SET email = " + anyAddress()
		case "event":
			s.statement = fmt.Sprintf(of("TRACK answer FOR %s (given = TRUE)", "TRACK answer FOR %s (given = FALSE)", "TRACK optout FOR %s"), contact)
		case "leave", "join":
			s.topic = of("news", "offers")
			s.statement = fmt.Sprintf("-- %s reports that %s wants to %s %s", lawProvider, contact, s.verb, s.topic)
		case "merge":
			s.statement = "MERGE CONTACT " + contact + " INTO '§" + anyID() + "'"
		case "delete":
			s.statement = "DELETE CONTACT " + contact
		default:
			whom := "CONTACT " + contact
			if r.IntN(2) == 0 {
				whom, s.id = "ADDRESS "+anyAddress(), ""
			}
			s.channel, s.reason = of("mail", "mail", "own", "asked"), fmt.Sprint("§step ", i)
			s.statement = fmt.Sprintf("SUBSCRIBE %s TO %s REASON '%s'", whom, s.channel, s.reason)
			if s.verb == "unsubscribe" {
				from := " FROM " + s.channel
				if r.IntN(3) == 0 {
					from, s.channel = "", ""
				}
				s.statement = fmt.Sprintf("UNSUBSCRIBE %s%s REASON '%s'", whom, from, s.reason)
			}
		}
		steps = append(steps, s)
	}
	return steps
}

// lawBase runs statements in one base.
type lawBase struct {
	*restoring
	name string
}

func newLawBase(f *restoring, name string) lawBase {
	f.do("CREATE BASE " + name + " WITH (spread = 4)")
	b := lawBase{f, name}
	b.must("", lawChannels)
	return b
}

// try returns an error for a step that names a contact who is gone.
func (b lawBase) try(prefix, statements string) (string, error) {
	var to answers
	for statement := range strings.SplitSeq(strings.ReplaceAll(statements, "§", prefix), ";") {
		b.now.Add(time.Second.Milliseconds())
		to = answers{}
		if _, err := b.s.Query(b.Context(), api.Request{Base: b.name, Text: statement}, &to); err != nil {
			return "", err
		}
	}
	return to.String(), nil
}

func (b lawBase) must(prefix, statement string) string {
	b.Helper()
	answer, err := b.try(prefix, statement)
	if err != nil {
		b.Fatalf("%s: %v", statement, err)
	}
	return answer
}

// play returns the steps that have succeeded.
func (b lawBase) play(prefix string, steps []lawStep) (done []lawStep) {
	for _, s := range steps {
		if s.topic != "" {
			b.report(prefix, s)
		} else if _, err := b.try(prefix, s.statement); err != nil {
			continue
		}
		done = append(done, s)
	}
	return done
}

func (b lawBase) report(prefix string, s lawStep) {
	choice := tables.Choice{Kind: tables.Unsubscribe, Origin: lawProvider, Topic: s.topic, Medium: scalar.Email, Time: b.now.Add(time.Second.Milliseconds())}
	if s.verb == "join" {
		choice.Kind = tables.OptIn
	}
	_, err := consent.Of(b.node, b.schemaOf(b.name)).Store(b.Context(), []consent.Report{{Choice: choice, Contact: prefix + s.id}})
	b.check(err)
}

// reached returns the contacts of a history as channel:id, or with an empty prefix those of all.
func (b lawBase) reached(prefix string) (all []string) {
	for _, channel := range lawChannelNames {
		for _, id := range strings.Fields(b.must(prefix, "SELECT id FROM contacts WHERE id LIKE '§%' AND REACHABLE BY "+channel+" ORDER BY id")) {
			all = append(all, channel+":"+strings.TrimPrefix(id, prefix))
		}
	}
	return all
}

func (b lawBase) cachesFollowTheRules(when string) {
	b.Helper()
	differences, err := consent.Of(b.node, b.schemaOf(b.name)).Differences(b.Context())
	if err != nil || differences != nil {
		b.Fatalf("%s: %v %s", when, err, strings.Join(differences, "\n"))
	}
}

func describeSteps(steps []lawStep) (text string) {
	for _, s := range steps {
		text += "\n" + s.statement + ";"
	}
	return text
}

func TestLawsOfChoices(t *testing.T) {
	testseed.SkipIfQuick(t)
	b := newLawBase(newRestoring(t), "laws")
	r := rand.New(rand.NewPCG(testseed.Draw(t), 0))
	for n := range testseed.Rounds(60) {
		prefix := fmt.Sprint("h", n, "-")
		steps := b.play(prefix, drawLawHistory(r))
		history := describeSteps(steps)
		b.cachesFollowTheRules(history)
		if n%20 == 19 {
			b.restart()
		}
		b.mailsNobodyAfterTheirOptOut(prefix, steps)
		b.takenBackNeverHappened(prefix, steps, r)
		b.consentAndSubscribeFree(prefix, history)
		b.erasureLeavesNoID(prefix, history)
		b.cachesFollowTheRules(history + " and what the laws do")
	}
}

// mailsNobodyAfterTheirOptOut follows the named contact through merges. Only a SUBSCRIBE or an opt-in to its topic can end that refusal.
func (b lawBase) mailsNobodyAfterTheirOptOut(prefix string, steps []lawStep) {
	reached := b.reached(prefix)
	for i, s := range steps {
		if s.verb != "unsubscribe" && s.verb != "leave" || s.id == "" || slices.ContainsFunc(steps[:i], func(earlier lawStep) bool { return earlier.verb == "merge" }) {
			continue
		}
		ids := []string{s.id}
		for _, later := range steps[i+1:] {
			if later.verb == "merge" && slices.Contains(ids, later.id) {
				ids = append(ids, later.statement[len(later.statement)-2:][:1])
			}
		}
		for _, channel := range lawChannelNames {
			mayBeLifted := slices.ContainsFunc(steps[i+1:], func(later lawStep) bool {
				return later.verb == "subscribe" && later.channel == channel || later.verb == "join" && later.topic == s.topic
			})
			isMailed := slices.ContainsFunc(ids, func(id string) bool { return slices.Contains(reached, channel+":"+id) })
			if (s.channel == "" || s.channel == channel) && isMailed && !mayBeLifted {
				b.Fatalf("%s reaches one of %s after %s, in %s", channel, ids, s.statement, describeSteps(steps))
			}
		}
	}
}

func (b lawBase) takenBackNeverHappened(prefix string, steps []lawStep, r *rand.Rand) {
	choices := slices.DeleteFunc(slices.Clone(steps), func(s lawStep) bool { return s.reason == "" })
	if len(choices) == 0 {
		return
	}
	wrong := choices[r.IntN(len(choices))]
	without := "without-" + prefix
	b.play(without, slices.DeleteFunc(slices.Clone(steps), func(s lawStep) bool { return s == wrong }))
	b.must(prefix, "DELETE FROM channel_choices WHERE reason = '"+wrong.reason+"'")
	if got, want := b.reached(prefix), b.reached(without); !slices.Equal(got, want) {
		b.Fatalf("taking back %s leaves %s, and leaving it out %s, in %s", wrong.reason, got, want, describeSteps(steps))
	}
}

func (b lawBase) consentAndSubscribeFree(prefix, history string) {
	for _, id := range strings.Fields(b.must(prefix, "SELECT id FROM contacts WHERE id LIKE '§%' AND email IS NOT NULL ORDER BY id LIMIT 1")) {
		b.must(id, "UPSERT CONTACT '§' SET ok = TRUE; SUBSCRIBE CONTACT '§' TO mail")
		if !slices.Contains(b.reached(prefix), "mail:"+strings.TrimPrefix(id, prefix)) {
			b.Fatalf("a true consent and SUBSCRIBE do not free %s after %s", id, history)
		}
	}
}

// erasureLeavesNoID also checks that the erasure opens no address, unless the contact's own no had closed it.
func (b lawBase) erasureLeavesNoID(prefix, history string) {
	for _, id := range strings.Fields(b.must(prefix, "SELECT id FROM contacts WHERE id LIKE '§%' AND ok ORDER BY id DESC LIMIT 1")) {
		before := b.reached(prefix)
		b.must(id, "DELETE CONTACT '§' NOW")
		for _, reached := range b.reached(prefix) {
			if !slices.Contains(before, reached) && !strings.HasPrefix(reached, "asked:") {
				b.Fatalf("erasing %s frees %s after %s", id, reached, history)
			}
		}
		facts, person := b.node.Tables(b.schemaOf(b.name)).Facts(), scalar.PersonKey([]byte(id))
		for key := range facts.RowKeys() {
			if slices.ContainsFunc(facts.Facts(key), func(f tables.Fact) bool { return f.Person == person || f.Other == person }) {
				b.Fatalf("a fact names the erased %s after %s", id, history)
			}
		}
	}
}

// All contacts consent, and in the end each moves to an address of its own, so that only the person's refusals count.
func TestDumpOfChoicesKeepsEachPersonsVerdict(t *testing.T) {
	testseed.SkipIfQuick(t)
	b := newLawBase(newRestoring(t), "laws")
	r := rand.New(rand.NewPCG(testseed.Draw(t), 0))
	histories := map[string]string{}
	for n := range testseed.Rounds(100) {
		prefix := fmt.Sprint("h", n, "-")
		steps := drawLawHistory(r)
		if n%2 == 0 {
			steps = append(steps, lawStep{statement: "DELETE FROM channel_choices WHERE channel = 'mail' AND contact = '§1' AND kind = 'unsubscribe'"})
		}
		if n%3 == 0 {
			steps = append(steps, lawStep{statement: "UPDATE contacts SET email = NULL WHERE id = '§2'"})
		}
		histories[prefix] = describeSteps(b.play(prefix, steps))
	}
	b.must("", "UPDATE contacts SET ok = TRUE WHERE TRUE")
	script := strings.TrimSuffix(strings.TrimSpace(b.must("", "SHOW DEFINITIONS")), ";")
	_, definitions, _ := strings.Cut(script, "USE laws;")
	b.do("CREATE BASE reloaded WITH (spread = 4)")
	reloaded := lawBase{b.restoring, "reloaded"}
	reloaded.must("", definitions)
	const quoted = "SELECT concat('(''', id, ''',', coalesce('''' || email || '''', 'NULL'), ')') FROM contacts"
	reloaded.must("", "INSERT INTO contacts (id, email) VALUES "+strings.Join(strings.Fields(b.must("", quoted)), ", "))
	reloaded.must("", "UPDATE contacts SET ok = TRUE WHERE TRUE")
	reloaded.cachesFollowTheRules("after the load")
	var reached [2][]string
	for i, base := range []lawBase{b, reloaded} {
		base.must("", "UPDATE contacts SET email = id || '@own.example' WHERE TRUE")
		base.cachesFollowTheRules("after the moves")
		reached[i] = slices.DeleteFunc(base.reached(""), func(contact string) bool { return strings.HasPrefix(contact, "asked:") })
	}
	for _, contact := range slices.Concat(reached[:]...) {
		if was, is := slices.Contains(reached[0], contact), slices.Contains(reached[1], contact); was != is {
			_, id, _ := strings.Cut(contact, ":")
			t.Errorf("%s is reachable: %t, and after a dump: %t, in %s", contact, was, is, histories[id[:len(id)-1]])
		}
	}
}
