package enginetest_test

import (
	"cmp"
	"fmt"
	"math/rand/v2"
	"os"
	"regexp"
	"strconv"
	"strings"
	"testing"
	"time"

	"github.com/musterdb/muster/engine/enginetest"
	"github.com/musterdb/muster/engine/enginetest/oracle"
	"github.com/musterdb/muster/engine/enginetest/oracle/script"
	"github.com/musterdb/muster/storage/testseed"
)

// TestCorpusOnMany asks the corpus' statements of many contacts made by shuffling its hand-made ones: each takes
// attributes, events and objects from any of them, times moved by a little or a lot. The engine must answer as the
// oracle does. MUSTER_CORPUS says how many contacts each segment gets; the seed is printed.
func TestCorpusOnMany(t *testing.T) {
	testseed.SkipIfQuick(t)
	contacts := 150
	if n, err := strconv.Atoi(os.Getenv("MUSTER_CORPUS")); err == nil {
		contacts = n
	}
	seed := testseed.Draw(t)
	text, err := os.ReadFile("../testdata/corpus.seg")
	if err != nil {
		t.Fatal(err)
	}
	asked, telling := 0, 0
	for _, block := range strings.Split(string(text), "\nbase ")[1:] {
		a, b := shuffled(t, "base "+block, contacts, rand.New(rand.NewPCG(seed, uint64(len(block)))))
		asked, telling = asked+a, telling+b
	}
	if asked < 65 || telling < asked/3 {
		t.Errorf("only %d statements were asked, %d of them with an answer between none and all", asked, telling)
	}
	t.Logf("%d statements of %d contacts each, %d of them with an answer between none and all, seed %d", asked, contacts, telling, seed)
}

// asking keeps what it is asked instead of answering.
type asking struct {
	*enginetest.Base
	questions *[]inquiry
}

type inquiry struct {
	statement string
	clock     int64
}

func (a asking) Eval(statement string, clock int64) (oracle.Answer, error) {
	*a.questions = append(*a.questions, inquiry{statement, clock})
	return oracle.Answer{}, nil
}

// shuffled asks one segment's statements of a base of shuffled contacts and returns how many they were, and how many
// had an answer that is neither nobody nor everybody.
func shuffled(t *testing.T, block string, contacts int, rng *rand.Rand) (asked, telling int) {
	t.Helper()
	d := readDeck(block)
	text := d.deal(contacts, rng)
	var questions []inquiry
	base, db := enginetest.New(4, 4096), &script.Oracle{}
	defer base.Close()
	for _, s := range []script.System{asking{base, &questions}, db} {
		writes := text
		if s == script.System(db) {
			writes = regexp.MustCompile(`(?m)^(eval|expect) .*$`).ReplaceAllString(text, "")
		}
		for _, f := range script.Run("corpus", writes, func() script.System { return s }).Failures {
			if !strings.HasPrefix(f.Text, "eval") && !strings.HasPrefix(f.Text, "expect") {
				t.Fatal(f)
			}
		}
	}
	for _, q := range questions {
		got, err := base.Eval(q.statement, q.clock)
		if verdict, difference := enginetest.Judge(db, q.statement, q.clock, got, err); difference != nil || verdict == enginetest.Excused {
			t.Errorf("%s\n%v", q.statement, cmp.Or(difference, err))
		}
		if n := len(got.IDs); n > 0 && n < contacts {
			telling++
		}
	}
	return len(questions), telling
}

// deck is a block of the corpus, cut into what its contacts have.
type deck struct {
	head, tail []string            // the base, and the questions with their segments
	ids        []string            // the hand-made contacts
	sets       map[string][]string // attribute → assignments
	names      []string            // of attributes, in the order of their appearance
	things     []string            // track and put lines, with ID in the contact's place
	members    []string            // lines that add members to a list
}

var (
	assignment = regexp.MustCompile(`("[^"]+"|[\w.]+) = (\{[^}]*\}|'[^']*'|[^,{}]+)`)
	written    = regexp.MustCompile(`^((?:repeat \d+ )?track (?:"[^"]+"|\S+)|put \S+) (\S+) (.*)$`)
	moment     = regexp.MustCompile(`'(\d{4}-\d\d-\d\d[^']*)'`)
)

func readDeck(block string) *deck {
	d := &deck{sets: map[string][]string{}}
	seen := map[string]bool{}
	contact := func(id string) {
		if !seen[id] {
			seen[id] = true
			d.ids = append(d.ids, id)
		}
	}
	for line := range strings.SplitSeq(block, "\n") {
		verb, rest, _ := strings.Cut(strings.TrimSpace(line), " ")
		switch m := written.FindStringSubmatch(line); {
		case m != nil:
			contact(m[2])
			d.things = append(d.things, m[1]+" ID "+m[3])
		case verb == "upsert":
			id, sets, _ := strings.Cut(rest, " ")
			contact(id)
			for _, a := range assignment.FindAllStringSubmatch(sets, -1) {
				if d.sets[a[1]] == nil {
					d.names = append(d.names, a[1])
				}
				d.sets[a[1]] = append(d.sets[a[1]], strings.TrimSpace(a[0]))
			}
		case verb == "members":
			d.members = append(d.members, strings.Fields(rest)[0])
		case verb == "eval", verb == "segment", verb == "expect":
			d.tail = append(d.tail, line)
		case verb != "" && verb != "#" && verb != "|":
			d.head = append(d.head, line)
		}
	}
	return d
}

// deal writes a script with so many contacts.
func (d *deck) deal(contacts int, rng *rand.Rand) string {
	var b strings.Builder
	b.WriteString(strings.Join(d.head, "\n") + "\n")
	for i := range contacts {
		id := fmt.Sprintf("c%d", i)
		var sets []string
		for _, name := range d.names {
			if rng.IntN(5) > 0 {
				sets = append(sets, moved(d.sets[name][rng.IntN(len(d.sets[name]))], rng))
			}
		}
		fmt.Fprintf(&b, "upsert %s %s\n", id, strings.Join(sets, ", "))
		for range rng.IntN(min(8, 2*len(d.things)+1)) {
			line := strings.Replace(d.things[rng.IntN(len(d.things))], " ID ", " "+id+" ", 1)
			if !strings.HasSuffix(line, " gone") || rng.IntN(2) == 0 {
				fmt.Fprintln(&b, moved(line, rng))
			}
		}
		for _, list := range d.members {
			if rng.IntN(3) == 0 {
				fmt.Fprintf(&b, "members %s add %s\n", list, id)
			}
		}
	}
	b.WriteString(strings.Join(d.tail, "\n") + "\n")
	return b.String()
}

// moved moves the times of a line: not at all, by a millisecond, by hours or by days, never forward by much, since
// what lies ahead of the clock is refused.
func moved(line string, rng *rand.Rand) string {
	return moment.ReplaceAllStringFunc(line, func(quoted string) string {
		by := []time.Duration{0, 0, -time.Millisecond, time.Millisecond, -time.Hour, -24 * time.Hour, -30 * 24 * time.Hour}[rng.IntN(7)]
		for _, layout := range []string{"2006-01-02 15:04:05.000Z", "2006-01-02 15:04:05.000", "2006-01-02 15:04Z", "2006-01-02 15:04"} {
			if at, err := time.Parse(layout, quoted[1:len(quoted)-1]); err == nil {
				zone := strings.TrimPrefix(layout[len("2006-01-02 15:04"):], ":05.000")
				return "'" + at.Add(by).Format("2006-01-02 15:04:05.000") + zone + "'"
			}
		}
		day, err := time.Parse(time.DateOnly, quoted[1:len(quoted)-1])
		if err != nil {
			return quoted
		}
		return "'" + day.Add(by.Truncate(24*time.Hour)).Format(time.DateOnly) + "'"
	})
}
