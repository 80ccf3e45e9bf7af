package manual

import (
	"errors"
	"math/rand/v2"
	"regexp"
	"slices"
	"strings"
	"testing"
	"unicode"

	"github.com/musterdb/muster/query/diag"
	"github.com/musterdb/muster/query/parse"
	"github.com/musterdb/muster/storage/testseed"
)

// terminals are what the grammar does not spell out.
var terminals = map[string][]string{
	"name": {"abc", "price", `"Order Completed"`, "city"}, "text": {"'PL'", "'it''s'"}, "int": {"2", "3", "17"}, "number": {"5", "2.5"},
	"duration": {"30d", "3mo", "90m"}, "ordinal": {"2ND", "3RD"}, "parameter": {"$p", "$1"}, "zone": {"'Europe/Paris'", "'-05:00'"},
	"functionName": {"lower", "now", "round"}, "tree": {`'{"type":"not","x":{"name":"a"}}'`},
}

// rules reads a grammar in the form that Grammar returns.
func rules(t *testing.T, text string) map[string][]string {
	t.Helper()
	out := map[string][]string{}
	for line := range strings.SplitSeq(text, "\n") {
		if line == "" {
			continue
		}
		name, body, ok := strings.Cut(line, " = ")
		if !ok || !strings.HasSuffix(body, " .") {
			t.Fatalf("no production: %q", line)
		}
		if out[name] != nil {
			t.Errorf("%s is defined twice", name)
		}
		out[name] = scan(strings.TrimSuffix(body, " ."))
	}
	return out
}

// scan cuts the right side of a production into its tokens.
func scan(s string) (out []string) {
	for len(s) > 0 {
		n := 1
		switch {
		case s[0] == ' ':
			s = s[1:]
			continue
		case s[0] == '"':
			n = strings.IndexByte(s[1:], '"') + 2
		case unicode.IsLetter(rune(s[0])):
			n = len(s) - len(strings.TrimLeftFunc(s, unicode.IsLetter))
		}
		out, s = append(out, s[:n]), s[n:]
	}
	return out
}

// deriver writes random texts of a grammar.
type deriver struct {
	rules map[string][]string
	rng   *rand.Rand
	depth int
	used  map[string]bool
}

func (d *deriver) production(name string, out []string) []string {
	if words := terminals[name]; words != nil {
		return append(out, words[d.rng.IntN(len(words))])
	}
	d.used[name] = true
	d.depth++
	defer func() { d.depth-- }()
	body := d.rules[name]
	out, _ = d.alternatives(body, out, true)
	return out
}

// alternatives writes one of the alternatives that begin at toks up to their end or a bracket, and returns the
// tokens after them. It only reads them if it is not to write.
func (d *deriver) alternatives(toks, out []string, write bool) (_, rest []string) {
	starts := [][]string{toks}
	depth := 0
	end := len(toks)
	for i, tok := range toks {
		switch tok {
		case "(":
			depth++
		case ")":
			depth--
		case "|":
			if depth == 0 {
				starts = append(starts, toks[i+1:])
			}
		}
		if depth < 0 {
			end = i
			break
		}
	}
	if write {
		pick := d.rng.IntN(len(starts))
		if d.depth > 12 {
			pick = d.simplest(starts)
		}
		out = d.sequence(starts[pick], out)
	}
	return out, toks[end:]
}

// simplest prefers an alternative without further productions of conditions, so that texts end.
func (d *deriver) simplest(starts [][]string) int {
	for i, s := range starts {
		if terminals[s[0]] != nil || s[0][0] == '"' && (len(s) == 1 || s[1] == "|") {
			return i
		}
	}
	return len(starts) - 1
}

// sequence writes items up to the end, a bar or a bracket.
func (d *deriver) sequence(toks, out []string) []string {
	for len(toks) > 0 && toks[0] != "|" && toks[0] != ")" {
		item := toks
		var rest []string
		if toks[0] == "(" {
			_, rest = d.alternatives(toks[1:], nil, false)
			rest = rest[1:]
		} else {
			rest = toks[1:]
		}
		times := 1
		if len(rest) > 0 && strings.Contains("?*+", rest[0]) {
			times = d.times(rest[0])
			rest = rest[1:]
		}
		for range times {
			out = d.item(item, out)
		}
		toks = rest
	}
	return out
}

func (d *deriver) times(mark string) int {
	n := d.rng.IntN(2)
	if d.depth > 10 {
		n = 0
	}
	if mark == "+" {
		return 1 + n
	}
	return n
}

func (d *deriver) item(toks, out []string) []string {
	switch {
	case toks[0] == "(":
		out, _ = d.alternatives(toks[1:], out, true)
		return out
	case toks[0][0] == '"':
		return append(out, strings.Trim(toks[0], `"`))
	}
	return d.production(toks[0], out)
}

// beyondGrammar are parts of the messages for rules that are checked after a production has matched. The language page lists them.
var beyondGrammar = []string{
	"may belong to AMONG",
	"this clause has a window already", "this clause has a number of times already", "this event has a name already",
	"means zero times and takes no number of times", "AS names the event of a DID clause for the WITHOUT after it",
	"the first step has no step before it", "the window of a step counts from the step before it",
	"a window belongs to the clause directly before it", "a window directly after", "this aggregate has a window inside its brackets already",
	"events are asked by DID", "a view has the clock of the statement that reads it",
}

// twoWindows breaks the first of these rules with another message, since the parser reads it as WITHIN … BEFORE and an instant.
var twoWindows = regexp.MustCompile(`WITHIN \S+ BEFORE \S+ AGO`)

// TestGrammarIsTheParsers derives random statements from the published grammar and parses them: none may be a
// syntax error. What means nothing (two columns of a group, a step of no use) is the binder's business.
func TestGrammarIsTheParsers(t *testing.T) {
	seed := testseed.Draw(t)
	d := &deriver{rules: rules(t, Grammar()), rng: rand.New(rand.NewPCG(seed, 1)), used: map[string]bool{}}
	statements := testseed.Rounds(30_000)
	failed, excused := 0, 0
	for range statements {
		text := strings.Join(d.production("statement", nil), " ")
		// Only the first SELECT tries both readings of DISTINCT before a bracket. In the others it is the function.
		if strings.Contains(text, " SELECT DISTINCT (") {
			continue
		}
		// The grammar is that of Muster's dialect.
		if strings.Contains(text, "( dialect = postgresql ") {
			continue
		}
		if twoWindows.MatchString(text) {
			excused++
			continue
		}
		var known *diag.Error
		if _, err := parse.Statement(text); errors.As(err, &known) && known.Code == diag.Syntax {
			if strings.HasPrefix(known.Hint, "leave NOW out") { // it depends on what the statement names
				continue
			}
			if slices.ContainsFunc(beyondGrammar, func(rule string) bool { return strings.Contains(known.Msg+known.Hint, rule) }) {
				excused++
				continue
			}
			t.Errorf("seed %d: the grammar makes %s, the parser refuses it (query/parse/statements.go has the words that it expects)\n%v", seed, text, err)
			if failed++; failed == 10 {
				break
			}
		}
	}
	if excused > statements/30 {
		t.Errorf("%d statements break a rule that the grammar does not state", excused)
	}
	for name := range d.rules {
		if !d.used[name] && failed == 0 && !testseed.Quick() {
			t.Errorf("no statement uses %s", name)
		}
	}
}

// TestGrammarIsWhole holds that each production that is named is there.
func TestGrammarIsWhole(t *testing.T) {
	all := rules(t, Grammar())
	for name, body := range all {
		for _, tok := range body {
			if unicode.IsLetter(rune(tok[0])) && all[tok] == nil && terminals[tok] == nil {
				t.Errorf("%s names %s, which is no production", name, tok)
			}
		}
	}
}
