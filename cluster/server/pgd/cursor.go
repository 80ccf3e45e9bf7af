package pgd

import (
	"context"
	"math"
	"slices"
	"strconv"
	"strings"

	"github.com/jackc/pgx/v5/pgproto3"

	"github.com/musterdb/muster/cluster/server/pgd/internal/pglex"
	"github.com/musterdb/muster/cluster/server/pgd/internal/pgvalue"
	"github.com/musterdb/muster/query/phrase"
)

// A cursor is a portal that DECLARE has made, and FETCH and MOVE take rows from a portal as Execute does. No row is kept after it was
// sent, so a cursor only goes forward, or begins again. DECLARE binds the query, and the first FETCH starts it: only then is it known
// whether the client wants the rows as text or binary.

// declaration is what DECLARE says beside its query.
type declaration struct {
	name   string
	binary bool
	holds  bool // the cursor outlasts its transaction
}

// movement is a FETCH or a MOVE. It passes over some rows, and then takes some.
type movement struct {
	cursor   string
	discards bool  // it is a MOVE
	absolute bool  // skip counts from the first row, not from the cursor's place
	skip     int64 // rows
	take     int64 // rows; allRows for all that are left
	rewinds  bool  // it goes back before the first row
}

const allRows = math.MaxInt64

var errOnlyForward = stateError{
	unsupported("a cursor can only go forward, or back to its beginning by MOVE ABSOLUTE 0").WithHint("declare it again, or keep the rows in the client"),
	stateWrongState,
}

// readDeclare reads DECLARE name [options] CURSOR [WITH HOLD] FOR query. It returns the statement of the query.
func (c *conn) readDeclare(s pglex.Scanner, text string) (*statement, error) {
	s.Next()
	if !s.Token.IsName() {
		return nil, s.Unexpected("the name of a cursor")
	}
	d := &declaration{name: strings.Clone(s.Next().Text)}
	for !s.Take("cursor") {
		switch {
		case s.Take("binary"):
			d.binary = true
		case s.Take("scroll"):
			return nil, errOnlyForward
		case s.Take("no", "scroll"), s.Take("insensitive"), s.Take("asensitive"):
		default:
			return nil, s.Unexpected("CURSOR")
		}
	}
	if !s.Take("without", "hold") {
		d.holds = s.Take("with", "hold")
	}
	if !s.Take("for") {
		return nil, s.Unexpected("FOR")
	}
	errNoRows := invalid("DECLARE takes a statement that answers rows")
	if s.Token.Kind == pglex.End || s.Token.Is("declare") || s.Token.Is("copy") {
		return nil, errNoRows
	}
	query, err := c.read(text[s.Token.At.Start:], true)
	if err != nil {
		return nil, err
	}
	if !query.isQuery() {
		return nil, errNoRows
	}
	query.declares = d
	return query, nil
}

// readMovement reads FETCH or MOVE [direction] [FROM | IN] name.
func readMovement(s pglex.Scanner) (*movement, error) {
	m := &movement{discards: s.Next().Text == "move", take: 1}
	// A cursor may be called as a direction is.
	ahead := s
	ahead.Next()
	if ahead.Token.Kind != pglex.End {
		if err := m.readDirection(&s); err != nil {
			return nil, err
		}
	}
	_ = s.Take("from") || s.Take("in")
	if !s.Token.IsName() {
		return nil, s.Unexpected("the name of a cursor")
	}
	m.cursor = strings.Clone(s.Next().Text)
	if s.Token.Kind != pglex.End {
		return nil, s.Unexpected("the end of the statement")
	}
	return m, nil
}

func (m *movement) readDirection(s *pglex.Scanner) (err error) {
	switch {
	case s.Take("next"):
	case s.Take("first"):
		m.absolute = true
	case m.discards && s.Take("backward", "all"):
		m.rewinds = true
	case s.Take("backward"), s.Take("prior"), s.Take("last"):
		return errOnlyForward
	case s.Token.Is("absolute"), s.Token.Is("relative"):
		m.absolute = s.Next().Text == "absolute"
		row, err := readRowCount(s)
		m.skip, m.take = max(row-1, 0), min(row, 1)
		m.rewinds = m.absolute && row == 0
		return err
	default:
		s.Take("forward")
		if s.Take("all") {
			m.take = allRows
		} else if !s.Token.IsName() {
			m.take, err = readRowCount(s)
		}
	}
	return err
}

func readRowCount(s *pglex.Scanner) (int64, error) {
	if s.Take("-") {
		return 0, errOnlyForward
	}
	s.Take("+")
	count, err := strconv.ParseInt(s.Token.Text, 10, 64)
	if err != nil || s.Token.Kind != pglex.Number {
		return 0, s.Unexpected("a number of rows")
	}
	s.Next()
	return count, nil
}

// declare makes a cursor of the query and the values of p.
func (c *conn) declare(p *portal) error {
	d := p.declares
	if !c.tx.open && !p.amongOthers && !d.holds {
		return stateError{invalid("a cursor ends with its transaction, and none has begun").WithHint("send BEGIN first, or declare it WITH HOLD"), stateNoTransaction}
	}
	if err := c.mayOpenPortal(d.name); err != nil {
		return err
	}
	query := *p.statement
	query.declares, query.described = nil, nil
	query.size = 0 // the cursor counts it
	query.whole = c.text
	query.counted = true // DECLARE was the request of its first run
	cursor := &portal{statement: &query, session: p.session, values: p.values, isDescribed: true, holds: d.holds}
	if d.binary {
		cursor.formats = formatCodes{pgproto3.BinaryFormat}
	}
	err := c.describing(func(ctx context.Context) (err error) {
		cursor.columns, err = c.columnsBound(ctx, cursor)
		return err
	})
	if err != nil {
		return err
	}
	cursor.size = entryBytes + max(p.size, int64(len(c.text))) + descriptionSize(cursor.columns)
	if err := c.hold(cursor.size); err != nil {
		return err
	}
	c.addPortal(d.name, cursor)
	return nil
}

// cursorNamed returns a portal that FETCH can read.
func (c *conn) cursorNamed(name string) (*portal, error) {
	cursor := c.portals[name]
	if cursor == nil {
		return nil, errNoPortal(name)
	}
	if !cursor.isQuery() {
		return nil, stateError{invalid("the portal %s is not that of a query", phrase.Short(name)), stateWrongState}
	}
	return cursor, nil
}

// columnsOfCursor returns the columns of what FETCH takes from a portal.
func (c *conn) columnsOfCursor(ctx context.Context, name string) ([]pgvalue.Column, error) {
	cursor, err := c.cursorNamed(name)
	if err == nil && cursor.columns == nil { // Bind has made it
		cursor.columns, err = c.columnsBound(ctx, cursor)
	}
	if err != nil {
		return nil, err
	}
	return cursor.columns, nil
}

// move carries out the FETCH or MOVE of p. limit is that of Execute, which may take the rows of one FETCH in several parts; 0 is all.
func (c *conn) move(p *portal, again bool, limit int64) error {
	m := p.moves
	cursor, err := c.cursorNamed(m.cursor)
	if err != nil {
		return err
	}
	if !again {
		p.wanted = m.take
		if err := c.beginMove(p, cursor); err != nil {
			return err
		}
	}
	count := p.wanted
	if limit > 0 && !m.discards {
		count = min(count, limit)
	}
	taken, err := c.advance(cursor, count, m.discards)
	if err != nil {
		return err
	}
	p.wanted -= taken
	if p.wanted > 0 && cursor.feed != nil {
		c.send(&pgproto3.PortalSuspended{})
		return nil
	}
	p.wanted = 0
	if m.discards && m.take == 0 && cursor.isOnRow() { // it counts the row that FETCH 0 would answer
		taken = 1
	}
	return c.complete(strings.ToUpper(p.verb)+" "+strconv.FormatInt(taken, 10), nil)
}

// beginMove brings a cursor before the first row that p takes, and tells the client the columns if it waits for them.
func (c *conn) beginMove(p, cursor *portal) error {
	m, skip := p.moves, p.moves.skip
	switch {
	case m.rewinds:
		c.endFeed(cursor)
		cursor.begun, cursor.exhausted = false, false
		cursor.position = 0
		p.wanted = 0
	case m.absolute && skip < cursor.position, m.take == 0 && !m.discards && cursor.isOnRow():
		return errOnlyForward
	case m.absolute:
		skip -= cursor.position
	}
	if !m.discards {
		if err := c.prepareFetch(p, cursor); err != nil {
			return err
		}
	}
	_, err := c.advance(cursor, skip, true)
	return err
}

// prepareFetch makes sure that the rows of a cursor come as the client of a FETCH will read them.
func (c *conn) prepareFetch(p, cursor *portal) error {
	var columns []pgvalue.Column
	err := c.describing(func(ctx context.Context) (err error) {
		columns, err = c.columnsOfCursor(ctx, p.moves.cursor)
		return err
	})
	if err != nil {
		return err
	}
	if !p.describes && p.columns != nil && !sameTypes(p.columns, columns) { // the statement was described for an earlier cursor of the name
		return errOtherColumns
	}
	// Bind chooses the formats. A simple query has those of the cursor.
	if p.isSimple {
		p.formats = cursor.formats
	}
	if !p.formats.fit(len(columns)) {
		return violation("the answer has %d columns, and %d formats were given", len(columns), len(p.formats))
	}
	for i := range columns {
		if cursor.feed != nil && p.formats.binary(i) != cursor.formats.binary(i) {
			return unsupported("the rows of a cursor are all text or all binary, as it began").WithHint("ask for the same format in each FETCH")
		}
	}
	cursor.formats = p.formats
	if p.describes {
		return c.deliver(p, event{columns: columns})
	}
	return nil
}

func sameTypes(a, b []pgvalue.Column) bool {
	return slices.EqualFunc(a, b, func(x, y pgvalue.Column) bool { return x.Type == y.Type })
}

// isOnRow says whether the last movement has ended on a row, and neither before the first nor after the last.
func (p *portal) isOnRow() bool { return p.position > 0 && !p.exhausted }

// advance sends or discards up to count rows of a cursor, and returns how many there were. It starts the query if need be.
func (c *conn) advance(cursor *portal, count int64, discards bool) (taken int64, err error) {
	if count == 0 {
		return 0, nil
	}
	if !cursor.begun {
		// The caller's roles may have changed since DECLARE.
		cursor.session, err = c.admit(cursor.statement)
		if err != nil {
			return 0, err
		}
		cursor.begun, cursor.describes = true, false
		ctx, cancel := context.WithCancelCause(c.reading(c.ctx))
		cursor.feed = c.newFeed(ctx, cancel, cursor)
	}
	cursor.sent = 0
	if cursor.feed != nil {
		_, err = c.takeRows(cursor, count, discards)
	}
	if err != nil {
		c.closePortalsIf(func(p *portal) bool { return p == cursor })
		return 0, err
	}
	cursor.exhausted = cursor.sent < count
	return cursor.sent, nil
}
