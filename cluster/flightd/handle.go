package flightd

import (
	"bytes"
	"strings"

	"github.com/apache/arrow/go/v17/arrow/flight"
	"github.com/apache/arrow/go/v17/arrow/flight/flightsql"
	"google.golang.org/protobuf/encoding/protowire"
	"google.golang.org/protobuf/proto"
	"google.golang.org/protobuf/types/known/anypb"

	"github.com/musterdb/muster/query/complete"
	"github.com/musterdb/muster/query/lex"
)

// handle is what a ticket or the handle of a prepared statement holds: the whole request, but nothing of its caller. It needs no
// signature, because a forged one asks nothing that its sender could not ask in the open.
type handle struct {
	base, text string
	values     string // the parameters, as the Arrow stream that the client sent
	run        string // tells executions apart, for cancelling
	message    string // the answer of a statement that has run already
}

const handleVersion = 1

func (h *handle) fields() []*string {
	return []*string{&h.run, &h.base, &h.text, &h.values, &h.message}
}

func (h handle) encode() []byte {
	out := []byte{handleVersion}
	for _, field := range h.fields() {
		out = protowire.AppendString(out, *field)
	}
	return out
}

var errHandle = invalid("the ticket or handle is not one of this version of Muster").WithHint("prepare the statement again")

func decodeHandle(wire []byte) (h handle, err error) {
	wire, ok := bytes.CutPrefix(wire, []byte{handleVersion})
	for _, field := range h.fields() {
		text, size := protowire.ConsumeString(wire)
		if !ok || size < 0 {
			return h, errHandle
		}
		*field, wire = text, wire[size:]
	}
	if len(wire) > 0 {
		return h, errHandle
	}
	return h, nil
}

func (c *call) newHandle(text string) handle {
	return handle{base: c.base(), text: complete.NumberPlaceholders(text)}
}

// command is a descriptor's command or a ticket: a statement, or another message of Flight SQL.
type command struct {
	handle
	message   proto.Message // nil if the command is the plain text of a statement
	statement bool          // there is a handle
}

const commandPrefix = "type.googleapis.com/arrow.flight.protocol.sql."

func (c *call) readCommand(wire []byte) (cmd command, err error) {
	var packed anypb.Any
	if proto.Unmarshal(wire, &packed) != nil || !strings.HasPrefix(packed.TypeUrl, commandPrefix) {
		return command{handle: c.newHandle(string(wire)), statement: true}, nil
	}
	if cmd.message, err = packed.UnmarshalNew(); err != nil {
		return cmd, invalid("the command cannot be read: %v", err)
	}
	if m, ok := cmd.message.(interface{ GetTransactionId() []byte }); ok && len(m.GetTransactionId()) > 0 {
		return cmd, errTransactions
	}
	cmd.statement = true
	switch m := cmd.message.(type) {
	case flightsql.StatementQuery: // and updates
		cmd.handle = c.newHandle(m.GetQuery())
	case flightsql.PreparedStatementQuery: // likewise
		cmd.handle, err = decodeHandle(m.GetPreparedStatementHandle())
	case flightsql.StatementQueryTicket:
		cmd.handle, err = decodeHandle(m.GetStatementHandle())
	default:
		cmd.statement = false
	}
	return cmd, err
}

// readDescriptor also reads a path, which stands for all rows of a table.
func (c *call) readDescriptor(desc *flight.FlightDescriptor) (command, error) {
	if desc.GetType() != flight.DescriptorPATH {
		return c.readCommand(desc.GetCmd())
	}
	base, table, err := c.readPath(desc.Path)
	return command{handle: handle{base: base, text: "SELECT * FROM " + lex.Quote(table, '"')}, statement: true}, err
}

func (c *call) readPath(path []string) (base, table string, err error) {
	switch len(path) {
	case 1:
		return c.base(), path[0], nil
	case 2:
		return path[0], path[1], nil
	}
	return "", "", invalid("a path names a table, or a base and a table")
}
