package admission

import (
	"context"
	"errors"
	"time"

	"github.com/musterdb/muster/storage/schema"
)

// exportTurn is how long an export keeps its place at most. It runs at the pace of its client, which may take hours, so the queue bounds
// how many begin and not how many run.
const exportTurn = time.Second

// EnterExport waits for the turn of an export, as long as a statement that writes does. leave must be called at its end.
func (q *Queue) EnterExport(ctx context.Context, base schema.BaseID) (leave func(), _ error) {
	p := &Place{queue: q, key: laneKey{base: base}, weight: 1}
	switch err := p.take(ctx, limitOf(ctx, StatementWait)); {
	case errors.Is(err, errLate):
		return nil, tryLater("the server is overloaded: it gets more exports than it can answer, and this one has not had its turn").
			WithHint("try again in a second, and run fewer at once; SHOW QUERIES lists what runs")
	case err != nil:
		return nil, err
	}
	turn := time.AfterFunc(exportTurn, p.Leave)
	return func() {
		turn.Stop()
		p.Leave()
	}, nil
}
