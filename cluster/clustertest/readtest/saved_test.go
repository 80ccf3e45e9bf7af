package readtest

import (
	"fmt"
	"math/rand/v2"
	"os"
	"strconv"
	"strings"
	"testing"

	"github.com/musterdb/muster/cluster/api"
	"github.com/musterdb/muster/cluster/clustertest/replay"
	"github.com/musterdb/muster/engine/enginetest/oracle/random"
	"github.com/musterdb/muster/query/ast"
	"github.com/musterdb/muster/query/calendar"
	"github.com/musterdb/muster/query/parse"
	"github.com/musterdb/muster/query/print"
	"github.com/musterdb/muster/storage/schema"
	"github.com/musterdb/muster/storage/testseed"
)

// TestCountedConditionsAreSaved stores each random condition that COUNT accepts, and expects the same count of what was stored. It
// does so again with constants as texts and parameters. MUSTER_SEED is the first seed, and MUSTER_BASES the number of bases.
func TestCountedConditionsAreSaved(t *testing.T) {
	testseed.SkipIfQuick(t)
	t.Parallel()
	seed, bases := testseed.Draw(t), uint64(2)
	if given, err := strconv.ParseUint(os.Getenv("MUSTER_BASES"), 10, 64); err == nil {
		bases = given
	}
	var sum savedTally
	for i := range bases {
		t.Run(fmt.Sprint("MUSTER_SEED=", seed+i), func(t *testing.T) {
			s := newSaver(t, seed+i, &sum)
			for range 40 {
				cond := s.condition()
				s.check(cond, nil)
				s.check(s.asOfForm(cond, nil), nil)
				params := replay.Params{}
				s.check(s.asOfForm(cond, params), params)
			}
		})
	}
	t.Logf("%+v", sum)
	if sum.converted < sum.counted/20 {
		t.Error("too few conditions are converted")
	}
}

// savedTally counts conditions. All others are parts of counted.
type savedTally struct{ counted, converted int }

type saver struct {
	*pair
	t   *testing.T
	rng *rand.Rand
	run *random.Run
	sum *savedTally
	// zone is that of the caller in the dialect postgresql, or nil for the base's.
	zone *calendar.Zone
}

func newSaver(t *testing.T, seed uint64, sum *savedTally) *saver {
	s := &saver{pair: startAlone(t), t: t, rng: rand.New(rand.NewPCG(seed, 0)), run: random.Whole(seed, 12), sum: sum}
	s.clock.Store(max(s.run.Clock(), s.clock.Load()))
	w := replay.Writer{Base: "shop", Spread: 1, Run: func(text string, params replay.Params, _ int64) { s.send(text, params, ast.Muster) }}
	for _, op := range s.run.Ops {
		op.Apply(&w)
	}
	s.send("CREATE ATTRIBUTE mailbox TEXT", nil, ast.Muster)
	s.send("CREATE CHANNEL mail ADDRESS mailbox CONSENT (TRUE)", nil, ast.Muster)
	return s
}

func (s *saver) send(text string, params replay.Params, dialect ast.Dialect) *result {
	req := api.Request{Base: "shop", Text: text, Params: params, Dialect: dialect}
	if dialect == ast.PostgreSQL {
		req.Zone = s.zone
	}
	return new(result).of(s.t.Context(), s.alone, req)
}

func (s *saver) drawZone() {
	s.zone = []*calendar.Zone{nil, nil, calendar.Find("Asia/Tokyo"), calendar.Find("America/New_York")}[s.rng.IntN(4)]
}

// condition draws a condition. Some count days as numbers, which the generator never does.
func (s *saver) condition() string {
	if s.rng.IntN(6) > 0 {
		return s.run.Condition(s.rng.IntN(3))
	}
	const day = "CAST(created_at - bucket('day') * 1h AS DATE)"
	forms := []string{
		"today() - %s > %s", "today() - %s NOT BETWEEN 30 AND %s", "today() - %s IN (1, %s)", "%s + %s < today()",
		"(today() - %s) / 3 < %s", "floor(today() - %s) <= %s", "%s > today() - %s",
		"abs(%s - today()) + 1 > %s", "(today() - %s) / 1.5 > %s",
	}
	numbers := []string{strconv.Itoa(s.rng.IntN(400)), "7 * 30", "150.5", "2e2", "mod(bucket('n'), 400)"}
	return fmt.Sprintf(forms[s.rng.IntN(len(forms))], day, numbers[s.rng.IntN(len(numbers))])
}

// asOfForm turns each constant into a text if the condition stays valid. Unless params is nil, the texts become parameters.
func (s *saver) asOfForm(cond string, params replay.Params) string {
	tree, err := parse.Condition(cond)
	if err != nil {
		return cond
	}
	texts := map[ast.Expr]ast.Expr{}
	ast.Walk(tree, func(x ast.Expr) bool {
		constant, ok := x.(*ast.Literal)
		if !ok || constant.Kind == ast.LitNull || constant.Kind > ast.LitText {
			return true
		}
		name := strconv.Itoa(len(params) + 1)
		texts[x] = &ast.Literal{Kind: ast.LitText, Text: constant.Text}
		if params != nil {
			texts[x] = &ast.Param{Name: name}
			params[name] = schema.Value{Kind: schema.KindText, S: constant.Text}
		}
		changed := print.Expr(ast.Rewrite(tree, func(x ast.Expr) ast.Expr { return texts[x] }))
		if _, err := s.alone.Local().Signature(s.t.Context(), api.Request{Base: "shop", Text: "COUNT " + changed, Params: params}); err != nil {
			delete(texts, x)
			delete(params, name)
		} else {
			cond = changed
		}
		return true
	})
	return cond
}

func (s *saver) check(cond string, params replay.Params) {
	cond = "(" + cond + ")"
	dialect := ast.Dialect(s.rng.IntN(2))
	s.drawZone()
	want := s.send("COUNT "+cond, params, dialect)
	if want.err != nil {
		return
	}
	s.sum.counted++
	expect := func(what string, got *result) {
		if got.String() != want.String() {
			s.t.Errorf("%s with %v in %s counts %s, but %s: %s", cond, params, dialect, want, what, got)
		}
	}
	for _, form := range []struct{ create, counted string }{
		{"SEGMENT saved AS %s", "IN SEGMENT saved"},
		{"LIVE SEGMENT watched AS %s", "IN SEGMENT watched"},
		{"ATTRIBUTE fits AS %s AND TRUE", "fits"},
		{"CAMPAIGN news FOR %s WITH (channel = mail)", ""},
	} {
		switch made := s.send("CREATE OR REPLACE "+fmt.Sprintf(form.create, cond), params, dialect); {
		case made.err == nil && form.counted == "":
			expect("the campaign", s.send("COUNT "+s.audience(), nil, ast.Muster))
		case made.err == nil:
			expect(form.counted, s.send("COUNT "+form.counted, nil, dialect))
		case s.zone != nil && dialect == ast.PostgreSQL && strings.Contains(made.String(), "count months only in the base's time zone"):
			return // the one condition that cannot be saved in another zone
		default:
			expect(form.create, made)
			return
		}
	}
	if len(params) == 0 && (s.zone == nil || dialect == ast.Muster) { // a check has no zone
		checked := s.alone.Local().CheckConditionIn(s.t.Context(), "shop", cond, dialect)
		expect("its canonical text", s.send("COUNT "+checked.Canonical, nil, ast.Muster))
		expect("its canonical text in that dialect", s.send("COUNT "+checked.Canonical, nil, dialect))
		if written, _ := parse.Condition(cond); print.Expr(written) != checked.Canonical {
			s.sum.converted++
		}
	}
}

// audience returns the condition of the campaign, as a dump has it.
func (s *saver) audience() string {
	_, rest, _ := strings.Cut(s.send("SHOW DEFINITIONS", nil, ast.Muster).String(), "news FOR ")
	cond, _, _ := strings.Cut(rest, " WITH (channel")
	return unescapeCell.Replace(cond)
}
