package main

import (
	"context"
	"fmt"
	"io"
	"strings"
	"time"

	"github.com/musterdb/muster/bench"
	"github.com/musterdb/muster/bench/gen"
)

// maxRuns keeps the clock, which moves by 10 ms from round to round, within one second, as the fixed dates in the peers' SQL assume.
const maxRuns = 98

// enough is after how much processor time a database is not asked a question again. Long runs differ little.
const enough = 1500 * time.Millisecond

// figure is how a question went.
type figure struct {
	runs      []bench.Spread // of each peer; empty for those that have no words for it
	byContact []bool         // the peer is quicker with its events in the order of contacts
}

// measurement is the turns of some peers, of which Muster is the first.
type measurement struct {
	questions []question
	peers     []peer
	figures   []figure
	says      io.Writer
}

// measure has the peers ask all questions in turns, and compares their answers. The first round has the published constants; every
// other has constants of its own, the same for all peers. Questions that write come after all others, since work follows them.
func measure(ctx context.Context, cfg gen.Config, questions []question, peers []peer, runs int, says io.Writer) ([]figure, error) {
	m := measurement{questions, peers, make([]figure, len(questions)), says}
	for i := range m.figures {
		m.figures[i] = figure{make([]bench.Spread, len(peers)), make([]bool, len(peers))}
	}
	for _, writes := range []bool{false, true} {
		for round := range runs {
			c := bench.Drawn(cfg, round)
			if round == 0 {
				c = bench.Fixed(cfg)
				c.Clock = bench.Drawn(cfg, 0).Clock
			}
			if err := m.round(ctx, round, writes, &c); err != nil {
				return nil, err
			}
		}
	}
	return m.figures, nil
}

// round gives each peer a turn. Each round begins with another question, because the first finds caches full of what the peer
// before has read. Muster answers in every round, so that each answer of a peer is compared.
func (m *measurement) round(ctx context.Context, round int, writes bool, c *bench.Constants) error {
	wanted := make([]answer, len(m.questions))
	for p, by := range m.peers {
		began := time.Now()
		for k := range m.questions {
			i := (k + round) % len(m.questions)
			if m.questions[i].Writes != writes || p > 0 && sum(m.figures[i].runs[p]) >= enough {
				continue
			}
			if err := m.ask(ctx, i, p, round, c, &wanted[i]); err != nil {
				return fmt.Errorf("%s: %s: %w", m.questions[i].Name, by.name(), err)
			}
		}
		if took := time.Since(began); took > time.Second {
			fmt.Fprintf(m.says, "round %d, %s: %.0f s\n", round+1, by.name(), took.Seconds())
		}
	}
	return nil
}

// ask times a question. In the first round a peer tries both orders of events, and the quicker one counts and stays.
func (m *measurement) ask(ctx context.Context, i, p, round int, c *bench.Constants, muster *answer) error {
	q, f := m.questions[i], &m.figures[i]
	q.byContact = f.byContact[p]
	a, took, ok, err := m.peers[p].ask(ctx, &q, c)
	if err != nil || !ok {
		return err
	}
	if round == 0 && p > 0 && q.mayWantContacts {
		other := q
		other.byContact = true
		if b, t, _, err := m.peers[p].ask(ctx, &other, c); err != nil {
			return err
		} else if t < took {
			a, took, q, f.byContact[p] = b, t, other, true
		}
	}
	f.runs[p] = append(f.runs[p], took)
	if again := q.comparable(round); again != nil {
		if a, _, ok, err = m.peers[p].ask(ctx, again, c); err != nil || !ok {
			return err
		}
	}
	if p == 0 {
		*muster = a
	} else if !a.agrees(*muster, &q) {
		return fmt.Errorf("it is answered differently\n%.1000s\nconstants: %+v\nMuster, %d rows:\n%.2000s\nthe peer, %d rows:\n%.2000s", q.Text(c), *c,
			len(*muster), strings.Join(*muster, "\n"), len(a), strings.Join(a, "\n"))
	}
	return nil
}

// comparable returns what is asked, untimed, where the timed answer does not show what was done: after a write its check, and in
// the first round an export's rows. Else it is nil.
func (q question) comparable(round int) *question {
	if round == 0 && q.Format != "" {
		q.Format = ""
		return &q
	}
	return q.check
}

func sum(runs bench.Spread) (all time.Duration) {
	for _, took := range runs {
		all += took
	}
	return all
}
