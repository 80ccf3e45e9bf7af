package pgd

import (
	"cmp"
	"context"
	"slices"
	"strings"

	"github.com/jackc/pgx/v5/pgproto3"

	"github.com/musterdb/muster/cluster/server/pgd/internal/pglex"
	"github.com/musterdb/muster/cluster/server/pgd/internal/pgvalue"
	"github.com/musterdb/muster/query/diag"
	"github.com/musterdb/muster/query/phrase"
)

// The messages of the extended protocol: Parse makes a statement, Bind a portal of it, and Execute takes rows from that.

// maxPortals is how many a connection may have open.
const maxPortals = 256

// columnBytes is what the description of one column counts, beside its name.
const columnBytes = 32

func (c *conn) parse(m *pgproto3.Parse) error {
	if m.Name != "" && c.statements[m.Name] != nil {
		return stateError{invalid("the prepared statement %s exists already", phrase.Short(m.Name)), stateStatementExists}
	}
	c.closeStatement(m.Name)
	text, casts := readCasts(pglex.PlainStrings(m.Query))
	st, err := c.readOne(text)
	if err != nil {
		return err
	}
	if st.counted = st.isRequest(); st.counted {
		if err := c.session.CountRequest(); err != nil {
			return err
		}
	}
	if err := c.typeParams(st, m.ParameterOIDs, casts); err != nil {
		return err
	}
	st.size = int64(entryBytes + len(m.Name) + len(m.Query) + columnBytes*len(st.paramTypes))
	if err := c.hold(st.size); err != nil {
		return err
	}
	c.statements[m.Name] = st
	c.send(&pgproto3.ParseComplete{})
	return nil
}

func (c *conn) readOne(whole string) (*statement, error) {
	st := &statement{}
	c.text = whole
	err := c.eachStatement(func(text string) (err error) {
		if st.text != "" {
			return diag.New(diag.Syntax, diag.Span{End: 1}, "a prepared statement is one statement").WithHint("send each by itself").In(text)
		}
		st, err = c.read(text, true)
		return err
	})
	if err != nil {
		return nil, err
	}
	st.whole = c.text
	return st, nil
}

func errNoStatement(name string) error {
	return stateError{invalid("there is no prepared statement %.64q", name), stateNoStatement}
}

func errNoPortal(name string) error {
	return stateError{invalid("there is no portal %.64q", name).WithHint("a portal ends with its transaction"), stateNoPortal}
}

func (c *conn) statementNamed(name string) (*statement, error) {
	st := c.statements[name]
	if st == nil {
		return nil, errNoStatement(name)
	}
	c.text = st.whole
	return st, nil
}

func (c *conn) portalNamed(name string) (*portal, error) {
	p := c.portals[name]
	if p == nil {
		return nil, errNoPortal(name)
	}
	c.text = p.whole
	return p, nil
}

func (c *conn) bind(m *pgproto3.Bind) error {
	st, err := c.statementNamed(m.PreparedStatement)
	if err != nil {
		return err
	}
	if m.DestinationPortal == "" {
		c.closePortal("")
	}
	if err := c.mayOpenPortal(m.DestinationPortal); err != nil {
		return err
	}
	p := &portal{statement: st, formats: m.ResultFormatCodes, columns: st.described}
	if slices.ContainsFunc(slices.Concat(m.ParameterFormatCodes, m.ResultFormatCodes), func(code int16) bool { return code != 0 && code != 1 }) {
		return violation("a format is 0 for text or 1 for binary")
	}
	if p.session, err = c.admit(st); err != nil {
		return err
	}
	// The statement counts too: the portal keeps it if it is closed. Values count before they are decoded, which makes them larger.
	size := st.size + int64(len(m.DestinationPortal)+2*len(m.ResultFormatCodes)) + decodedSize(st.paramTypes, m.Parameters)
	if err := c.hold(size); err != nil {
		return err
	}
	if p.values, err = c.decodeParams(st, m); err != nil {
		c.release(size)
		return err
	}
	p.size = size
	c.addPortal(m.DestinationPortal, p)
	c.send(&pgproto3.BindComplete{})
	return nil
}

func (c *conn) mayOpenPortal(name string) error {
	if c.portals[name] != nil {
		return stateError{invalid("the portal %s exists already", phrase.Short(name)), statePortalExists}
	}
	if len(c.portals) >= maxPortals {
		return diag.New(diag.Limit, diag.Span{}, "a connection has at most %d open portals", maxPortals).WithHint("close cursors, or end the transaction")
	}
	return nil
}

func (c *conn) addPortal(name string, p *portal) {
	c.lastPortal++
	p.serial = c.lastPortal
	c.portals[name] = p
}

// formatCodes are those of parameters or columns: none if all are text, one for all, or one for each.
type formatCodes []int16

func (f formatCodes) fit(count int) bool { return len(f) <= 1 || len(f) == count }

func (f formatCodes) binary(i int) bool { return len(f) > 0 && f[min(i, len(f)-1)] == 1 }

func (c *conn) describe(m *pgproto3.Describe) error {
	switch m.ObjectType {
	case 'S':
		return c.describeStatement(m.Name)
	case 'P':
		return c.describePortal(m.Name)
	}
	return violation("Describe names a statement or a portal")
}

func (c *conn) describeStatement(name string) error {
	st, err := c.statementNamed(name)
	if err != nil {
		return err
	}
	// The first description comes with the statement, which has been counted. Each further one is a request of its own.
	session, err := c.admit(st)
	if err != nil {
		return err
	}
	first := st.described == nil
	var columns []pgvalue.Column
	err = c.describing(func(ctx context.Context) (err error) {
		columns, err = c.columnsUnbound(ctx, session, st)
		return err
	})
	if err == nil {
		err = c.keepDescription(st, columns)
	}
	if err != nil {
		return err
	}
	st.counted = first
	types := make([]uint32, len(st.paramTypes))
	for i, t := range st.paramTypes {
		types[i] = uint32(t)
	}
	c.send(&pgproto3.ParameterDescription{ParameterOIDs: types})
	c.sendDescription(st, columns, nil)
	return nil
}

func (c *conn) describePortal(name string) error {
	p, err := c.portalNamed(name)
	if err != nil {
		return err
	}
	if p.hasRows() && !p.begun && !p.isDescribed {
		if c.executeFollows(name) { // its answer has the columns, so the statement is bound only once
			p.describes, p.columns = true, nil
			return nil
		}
		err = c.describing(func(ctx context.Context) (err error) {
			p.columns, err = c.columnsBound(ctx, p)
			return err
		})
		if err == nil {
			err = c.keepDescription(p.statement, p.columns)
		}
		if err != nil {
			return err
		}
		p.isDescribed = true
	}
	c.sendDescription(p.statement, p.columns, p.formats)
	return nil
}

// keepDescription notes the columns by which the client will read later answers of a prepared statement.
func (c *conn) keepDescription(st *statement, columns []pgvalue.Column) error {
	if st.size > 0 { // else it is closed, or that of a simple query
		growth := descriptionSize(columns) - descriptionSize(st.described)
		if err := c.hold(growth); err != nil {
			return err
		}
		st.size += growth
	}
	st.described = append([]pgvalue.Column{}, columns...)
	return nil
}

func descriptionSize(columns []pgvalue.Column) (bytes int64) {
	for _, column := range columns {
		bytes += int64(columnBytes + len(column.Name))
	}
	return bytes
}

func (c *conn) sendDescription(st *statement, columns []pgvalue.Column, formats formatCodes) {
	if !st.hasRows() {
		c.send(&pgproto3.NoData{})
		return
	}
	fields := make([]pgproto3.FieldDescription, len(columns))
	for i, column := range columns {
		fields[i] = pgproto3.FieldDescription{
			Name: []byte(cmp.Or(strings.ReplaceAll(column.Name, "\x00", ""), "?column?")), DataTypeOID: uint32(column.Type), DataTypeSize: column.Type.Type().Size,
			TypeModifier: column.Modifier,
		}
		if formats.binary(i) {
			fields[i].Format = pgproto3.BinaryFormat
		}
	}
	c.send(&pgproto3.RowDescription{Fields: fields})
}

func (c *conn) executePortal(m *pgproto3.Execute) error {
	p, err := c.portalNamed(m.Portal)
	if err != nil {
		return err
	}
	if err = c.execute(p, int64(int32(m.MaxRows))); err != nil && c.portals[m.Portal] == p {
		c.closePortal(m.Portal)
	}
	return err
}

func (c *conn) closeNamed(m *pgproto3.Close) error {
	switch m.ObjectType {
	case 'S':
		c.closeStatement(m.Name)
	case 'P':
		c.closePortal(m.Name)
	default:
		return violation("Close names a statement or a portal")
	}
	c.send(&pgproto3.CloseComplete{})
	return nil
}

func (c *conn) closeStatement(name string) {
	if st := c.statements[name]; st != nil {
		c.release(st.size)
		st.size = 0
		delete(c.statements, name)
	}
}

func (c *conn) closePortal(name string) {
	if p := c.portals[name]; p != nil {
		c.endFeed(p)
		c.release(p.size)
		delete(c.portals, name)
	}
}

func (c *conn) closePortals() { c.closePortalsIf(func(*portal) bool { return true }) }

func (c *conn) closePortalsIf(closes func(*portal) bool) {
	for name, p := range c.portals {
		if closes(p) {
			c.closePortal(name)
		}
	}
}

// closeQueriesAfter closes the cursors and portals that were opened after the one with a serial, when that part of a transaction is undone.
func (c *conn) closeQueriesAfter(serial uint64) {
	c.closePortalsIf(func(p *portal) bool { return p.serial > serial && p.isQuery() })
}

func (c *conn) hasSuspended() bool {
	for _, p := range c.portals {
		if p.feed != nil {
			return true
		}
	}
	return false
}
