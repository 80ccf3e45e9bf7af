package load

import (
	"fmt"
	"math"
	"slices"
	"strings"
	"time"

	"github.com/musterdb/muster/cluster/protocol"
	"github.com/musterdb/muster/engine/tabular"
	"github.com/musterdb/muster/query/ast"
)

// statementBytes is the approximate size of one statement. Even with the shortest addresses it stays below schema.MaxListValues.
const statementBytes = 256 << 10

// noTime marks a row that has the time of its statement.
const noTime = math.MinInt64

type choiceRow struct {
	address string
	time    int64 // ms
}

// choiceSet has each address once with its latest time, and once more if a row gives it none.
type choiceSet struct {
	rows   []choiceRow
	places map[choiceKey]int
}

type choiceKey struct {
	folded  string
	isDated bool
}

func (s *choiceSet) add(row choiceRow) {
	key := choiceKey{strings.ToLower(row.address), row.time != noTime}
	if i, known := s.places[key]; known {
		s.rows[i].time = max(s.rows[i].time, row.time)
		return
	}
	if s.places == nil {
		s.places = map[choiceKey]int{}
	}
	s.places[key] = len(s.rows)
	s.rows = append(s.rows, row)
}

// AskChoices runs a statement, and returns its answer and its warnings.
type AskChoices func(*ast.Subscription) (message string, warnings []string, _ error)

// markingUndated sends a part without times AT NULL, so that reports do not take it for a reaction to the last mail.
func (ask AskChoices) markingUndated(part *ast.Subscription) (message string, warnings []string, err error) {
	if part.Time != nil {
		return ask(part)
	}
	marked := *part
	marked.Time = &ast.Literal{Kind: ast.LitNull}
	return ask(&marked)
}

// ChoicesReport says what a file of addresses did.
type ChoicesReport struct {
	Message string
	Notes   []string
}

func (c *choiceLoad) send(ask AskChoices) (*ChoicesReport, error) {
	var total protocol.ChoiceCounts
	var notes []string
	dated := slices.DeleteFunc(slices.Clone(c.choices.rows), func(row choiceRow) bool { return row.time == noTime })
	undated := slices.DeleteFunc(slices.Clone(c.choices.rows), func(row choiceRow) bool { return row.time != noTime })
	for _, rows := range [][]choiceRow{dated, undated} {
		for len(rows) > 0 && !c.dryRun {
			part := c.nextPart(rows)
			rows = rows[len(part.Addresses):]
			message, warnings, err := ask.markingUndated(part)
			if err != nil {
				return nil, err
			}
			notes = append(notes, total.Add(message, warnings)...)
		}
	}
	return c.reportOf(total, slices.Compact(notes)), nil
}

// nextPart builds a statement for a prefix of rows. Either all rows have a time or none has.
func (c *choiceLoad) nextPart(rows []choiceRow) *ast.Subscription {
	const separator = len("'', ")
	s := c.subscription
	part := &ast.Subscription{Subscribe: s.Subscribe, Channel: s.Channel, Time: s.Time, Reason: s.Reason}
	var times []ast.Expr
	for size := 0; len(rows) > 0 && size < statementBytes; rows = rows[1:] {
		part.Addresses = append(part.Addresses, textLiteral(rows[0].address))
		size += len(rows[0].address) + separator
		if rows[0].time != noTime {
			instant := time.UnixMilli(rows[0].time).UTC().Format(time.RFC3339Nano)
			times = append(times, textLiteral(instant))
			size += len(instant) + separator
		}
	}
	if len(times) > 0 {
		part.Time = times[0]
		part.MoreTimes = times[1:]
	}
	return part
}

func (c *choiceLoad) reportOf(total protocol.ChoiceCounts, notes []string) *ChoicesReport {
	var message strings.Builder
	if c.dryRun {
		fmt.Fprintf(&message, "dry run: nothing was changed; %s with an address", counted(c.report.good-c.blank, "row"))
	} else {
		message.WriteString(total.Answer(c.subscription.Subscribe, c.channel))
	}
	if rejected := c.report.rejected(); rejected > 0 {
		fmt.Fprintf(&message, "; %s rejected", counted(rejected, "row"))
		c.report.writeReasons(&message)
	}
	if total.Unmatched > 0 {
		notes = append(notes, total.Warning())
	}
	if len(total.Lifted) > 0 {
		notes = append(notes, total.LiftedWarning())
	}
	if c.blank > 0 {
		notes = append(notes, counted(c.blank, "row")+" without an address")
	}
	if c.undated > 0 {
		notes = append(notes, counted(c.undated, "row")+" without a time, taken as of now; AT gives such rows another")
	}
	return &ChoicesReport{Message: message.String(), Notes: append(notes, tabular.TextsOf(c.report.notes)...)}
}
