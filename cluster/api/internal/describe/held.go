package describe

import (
	"context"
	"encoding/hex"
	"fmt"
	"strings"

	"github.com/apache/arrow/go/v17/arrow"

	"github.com/musterdb/muster/cluster/catalog"
	"github.com/musterdb/muster/cluster/live/guard"
	"github.com/musterdb/muster/cluster/live/trigger"
	"github.com/musterdb/muster/query/ast"
)

// guardColumns are those of SHOW TRIGGERS that guardValues fills.
var guardColumns = []column{{"waiting", intColumn}, {"waiting_for", textColumn}, {"held_back", intColumn}, {"held_back_by", textColumn}}

// guardValues returns the cells of guardColumns. They are null unless all groups have answered.
func guardValues(s guard.Summary, known bool) (values []any) {
	if !known {
		return make([]any, len(guardColumns))
	}
	for _, waits := range []bool{true, false} {
		var total uint64
		var parts []string
		for reason, n := range s.All {
			if n > 0 && reason.Waits() == waits {
				total += n
				parts = append(parts, fmt.Sprintf("%s %d", reason, n))
			}
		}
		values = append(values, int64(total), orNil(strings.Join(parts, ", ")))
	}
	return values
}

func triggerGuards(t *catalog.Trigger) string {
	if t.Guards.String() == "" {
		return ""
	}
	return ", " + t.Guards.String()
}

// showHeld runs SHOW HELD: the transitions that a trigger's guards have delayed, or have lately held back for good.
func (x *Statement) showHeld(ctx context.Context, stmt *ast.ShowHeld) error {
	sch, err := x.Schema()
	if err != nil {
		return err
	}
	t, err := x.Trigger(stmt, stmt.Trigger, sch)
	if err != nil {
		return err
	}
	list, err := x.Node.HeldTransitions(ctx, sch, t)
	if err != nil {
		return err
	}
	var rows [][]any
	for _, h := range list {
		state := "held back"
		if h.Reason.Waits() {
			state = "waiting"
		}
		rows = append(rows, []any{
			h.Contact, trigger.KindOf(t, h.Entered), state, h.Reason.String(), instantOrNil(h.Until), instantOrNil(h.Since),
			arrow.Timestamp(h.Due), orNil(h.Cause.String()), hex.EncodeToString(h.Key[:]), int64(h.Step) + 1,
		})
	}
	return x.table([]column{
		{"contact", textColumn}, {"transition", textColumn}, {"state", textColumn}, {"reason", textColumn}, {"until", timeColumn}, {"held_at", timeColumn},
		{"due", timeColumn}, {"cause", textColumn}, {"key", textColumn}, {"step", intColumn},
	}, rows...)
}

func instantOrNil(ms int64) any {
	if ms == 0 {
		return nil
	}
	return arrow.Timestamp(ms)
}
