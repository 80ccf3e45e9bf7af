package chaos

import (
	"encoding/csv"
	"encoding/json"
	"fmt"
	"maps"
	"net/http"
	"slices"
	"strconv"
	"strings"
	"sync"
)

// The ledger is the truth about mails whose events change while they wait. Each new event owes one mail of each of its triggers, under
// one key, however it is corrected, converted, moved or restored. The mail has the values of one state of the event.
//
// Some triggers are paused for three weeks of four. What changes within the pause in which an event came has certainly changed before its
// mail, so only the last state may be sent, and nothing if the event was cancelled. Otherwise the mail may have any state since.

const weeksInAMonth = 4

// ledgerTrigger is a trigger on events whose mails the ledger judges.
type ledgerTrigger struct {
	name, event string
	clauses     string // AFTER and WHERE
	options     string
	// read returns which event a mail is about, and what it says of that.
	read func(contact string, fields mailFields) (subject, content string)

	pauses   bool
	neverDue bool
	refuses  string // a contact whose mails the receiver rejects, so that they are parked
}

// mailFields are the fields of a transition.
type mailFields map[string]any

// text returns some fields, with blanks between them.
func (f mailFields) text(names ...string) string {
	values := make([]string, len(names))
	for i, name := range names {
		values[i] = fmt.Sprint(f[name])
	}
	return strings.Join(values, " ")
}

// debt is the mail that one trigger owes for one event.
type debt struct {
	contents  []string // of which it must have one
	waits     bool     // the trigger has been paused since before the event
	cancelled bool     // it must not come
	excused   bool     // it need not come
}

// arrival is a transition that the receiver has accepted, also if its key has come before.
type arrival struct{ key, content string }

// account is the part of the ledger about one trigger. Its maps go by subjects.
type account struct {
	ledgerTrigger
	fired    int
	erased   int // of those: an erasure may have come before the trigger has read them
	debts    map[string]*debt
	arrivals map[string][]arrival
}

type mailLedger struct {
	shop *shopYear
	url  string // of its receiver

	mu       sync.Mutex
	accounts map[string]*account
	paused   bool
}

func (l *mailLedger) define(triggers []ledgerTrigger) {
	for _, t := range triggers {
		l.mu.Lock()
		l.accounts[t.name] = &account{ledgerTrigger: t, debts: map[string]*debt{}, arrivals: map[string][]arrival{}}
		l.mu.Unlock()
		l.shop.run(fmt.Sprintf("CREATE TRIGGER %s ON EVENT %s %s POST '%s' WITH (%s)", t.name, t.event, t.clauses, l.url, t.options))
	}
}

func (l *mailLedger) ServeHTTP(w http.ResponseWriter, r *http.Request) {
	var body struct {
		Data struct {
			Trigger     string
			Transitions []struct {
				Key, Contact string
				Fields       mailFields
			}
		}
	}
	if json.NewDecoder(r.Body).Decode(&body) != nil {
		w.WriteHeader(http.StatusServiceUnavailable)
		return
	}
	l.mu.Lock()
	defer l.mu.Unlock()
	a := l.accounts[body.Data.Trigger]
	for _, t := range body.Data.Transitions {
		if t.Contact == a.refuses {
			w.WriteHeader(http.StatusBadRequest)
			return
		}
	}
	for _, t := range body.Data.Transitions {
		subject, content := a.read(t.Contact, t.Fields)
		a.arrivals[subject] = append(a.arrivals[subject], arrival{t.Key, content})
	}
}

// pause pauses or resumes the triggers that do so. Nobody may act meanwhile.
func (l *mailLedger) pause(paused bool) {
	if paused == l.paused {
		return
	}
	l.paused = paused
	verb := map[bool]string{true: "PAUSE", false: "RESUME"}[paused]
	for _, a := range l.accounts {
		if a.pauses {
			l.shop.run(verb + " TRIGGER " + a.name)
		}
		for _, d := range a.debts {
			d.waits = false
		}
	}
}

func (l *mailLedger) eachAccount(event string, do func(*account)) {
	l.mu.Lock()
	defer l.mu.Unlock()
	for _, a := range l.accounts {
		if a.event == event {
			do(a)
		}
	}
}

// fire notes a new event. It may take the subject of one that was cancelled.
func (l *mailLedger) fire(event, subject, content string) {
	l.eachAccount(event, func(a *account) {
		a.fired++
		a.debts[subject] = &debt{contents: []string{content}, waits: a.pauses && l.paused}
	})
}

// revise notes that the mails of an event would now say something else.
func (l *mailLedger) revise(event, subject, content string) {
	l.eachAccount(event, func(a *account) {
		d := a.debts[subject]
		if d.waits {
			d.contents = nil
		}
		d.contents = append(d.contents, content)
	})
}

// cancel notes that an event was deleted.
func (l *mailLedger) cancel(event, subject string) {
	l.eachAccount(event, func(a *account) {
		d := a.debts[subject]
		d.cancelled = d.waits
		d.excused = true
	})
}

// erase notes that an event was erased with its contact.
func (l *mailLedger) erase(event, subject string) {
	l.cancel(event, subject)
	l.eachAccount(event, func(a *account) { a.erased++ })
}

// triggerCounts are the numbers of a row of SHOW TRIGGERS, by their columns.
type triggerCounts map[string]int

func (y *shopYear) triggerCounts() map[string]triggerCounts {
	var answer string
	y.untilTaken("SHOW TRIGGERS", func(p *process) (err error) {
		answer, err = p.request(y.t.Context(), http.MethodPost, "/v1/query?format=csv&base="+base, nil, "SHOW TRIGGERS")
		return err
	})
	rows, err := csv.NewReader(strings.NewReader(answer)).ReadAll()
	must(y.t, err)
	all := map[string]triggerCounts{}
	for i := 1; i < len(rows); i++ {
		counts := triggerCounts{}
		for k, column := range rows[0] {
			switch column {
			case "trigger":
				all[rows[i][k]] = counts
			case "fired", "delivered", "waiting", "held_back", "parked", "skipped":
				counts[column], _ = strconv.Atoi(rows[i][k]) // null counts as 0
			case "held_back_by":
				for reason := range strings.SplitSeq(rows[i][k], ", ") {
					n, _ := strconv.Atoi(reason[strings.LastIndexByte(reason, ' ')+1:])
					counts[column] += n
				}
			}
		}
	}
	return all
}

func (c triggerCounts) accounted() int {
	return c["delivered"] + c["waiting"] + c["held_back_by"] + c["parked"] + c["skipped"]
}

// faults compares the mails and the counts of SHOW TRIGGERS with the truth. The sum must also hold for the shop's other triggers.
func (l *mailLedger) faults() (faults []string) {
	counts := l.shop.triggerCounts()
	l.mu.Lock()
	defer l.mu.Unlock()
	for _, name := range slices.Sorted(maps.Keys(l.accounts)) {
		faults = append(faults, firstFaults(l.accounts[name].mailFaults())...)
		faults = append(faults, l.accounts[name].countFaults(counts[name])...)
	}
	for name, c := range counts {
		if c["fired"] != c.accounted() || c["held_back"] != c["held_back_by"] {
			faults = append(faults, fmt.Sprintf("the counts of %s do not add up: %v", name, c))
		}
	}
	return faults
}

// firstFaults shortens a list of faults of one kind.
func firstFaults(faults []string) []string {
	const shown = 6
	if len(faults) <= shown {
		return faults
	}
	slices.Sort(faults)
	return append(faults[:shown], fmt.Sprintf("and %d more", len(faults)-shown))
}

// isRefused relies on contents that begin with their contact.
func (a *account) isRefused(d *debt) bool {
	return a.refuses != "" && strings.HasPrefix(d.contents[0], a.refuses+" ")
}

func (a *account) mailFaults() (faults []string) {
	for subject, d := range a.debts {
		if len(a.arrivals[subject]) == 0 && !d.excused && !a.neverDue && !a.isRefused(d) {
			faults = append(faults, fmt.Sprintf("%s of %s is missing: %q", a.name, subject, d.contents))
		}
	}
	subjects := map[string]string{} // by keys
	for subject, arrivals := range a.arrivals {
		d := a.debts[subject]
		for _, got := range arrivals {
			other, keyIsUsed := subjects[got.key]
			subjects[got.key] = subject
			switch {
			case d == nil || d.cancelled || a.neverDue:
				faults = append(faults, fmt.Sprintf("%s of %s has come, and must not: %q", a.name, subject, got.content))
			case got.key != arrivals[0].key:
				faults = append(faults, fmt.Sprintf("%s of %s has come under a second key: %q", a.name, subject, arrivals))
			case keyIsUsed && other != subject:
				faults = append(faults, fmt.Sprintf("%s of %s has the key of %s", a.name, subject, other))
			case !slices.Contains(d.contents, got.content):
				faults = append(faults, fmt.Sprintf("%s of %s says %q, and none of %q", a.name, subject, got.content, d.contents))
			}
		}
	}
	return faults
}

func (a *account) countFaults(c triggerCounts) (faults []string) {
	between := func(what string, got, least, most int) {
		if got < least || got > most {
			faults = append(faults, fmt.Sprintf("%s has %d %s, and not %d to %d: %v", a.name, got, what, least, most, c))
		}
	}
	var delivered, waiting, parked int
	for _, d := range a.debts {
		switch {
		case a.neverDue:
			waiting++
		case a.isRefused(d):
			parked++
		case !d.excused: // if an answer is lost and the event is then deleted, a mail that has come counts as held back
			delivered++
		}
	}
	between("in all", c.accounted(), a.fired-a.erased, a.fired)
	between("delivered", c["delivered"], delivered, max(delivered, len(a.arrivals)))
	between("waiting", c["waiting"], waiting, waiting)
	between("parked", c["parked"], parked, parked)
	return faults
}
