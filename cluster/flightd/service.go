package flightd

import (
	"cmp"
	"context"
	"errors"
	"io"
	"slices"
	"strings"

	"github.com/apache/arrow/go/v17/arrow"
	"github.com/apache/arrow/go/v17/arrow/flight"
	"github.com/apache/arrow/go/v17/arrow/flight/flightsql"
	pb "github.com/apache/arrow/go/v17/arrow/flight/gen/flight"
	"github.com/apache/arrow/go/v17/arrow/memory"
	"google.golang.org/protobuf/proto"

	"github.com/musterdb/muster/query/diag"
)

// service has the methods of Flight. What it does not answer itself goes to Arrow's Flight SQL server over actions.
type service struct {
	flight.FlightServer
	actions *actions
}

func newService(version string) *service {
	a := newActions(version)
	return &service{FlightServer: flightsql.NewFlightServer(a), actions: a}
}

// GetFlightInfo returns the schema of an answer and its ticket. The endpoint has no location, which means the same connection:
// the server does not know by which name its clients reach it.
func (s *service) GetFlightInfo(ctx context.Context, desc *flight.FlightDescriptor) (*flight.FlightInfo, error) {
	c := callOf(ctx)
	cmd, err := c.readDescriptor(desc)
	if err != nil {
		return nil, err
	}
	info, ticket := &flight.FlightInfo{FlightDescriptor: desc, TotalRecords: -1, TotalBytes: -1}, desc.Cmd
	if cmd.statement {
		ticket, err = c.planStatement(cmd.handle, info)
	} else {
		var result *flight.SchemaResult
		result, err = s.FlightServer.GetSchema(ctx, desc)
		info.Schema = result.GetSchema()
	}
	if len(desc.Cmd) > maxActionBytes { // the ticket has it once more, and clients take 4 MiB
		info.FlightDescriptor = &flight.FlightDescriptor{Type: desc.Type}
	}
	info.Endpoint = []*flight.FlightEndpoint{{Ticket: &flight.Ticket{Ticket: ticket}}}
	return info, err
}

// PollFlightInfo is complete at once.
func (s *service) PollFlightInfo(ctx context.Context, desc *flight.FlightDescriptor) (*flight.PollInfo, error) {
	info, err := s.GetFlightInfo(ctx, desc)
	return &flight.PollInfo{Info: info}, err
}

// GetSchema returns the schema of an answer, and changes nothing.
func (s *service) GetSchema(ctx context.Context, desc *flight.FlightDescriptor) (*flight.SchemaResult, error) {
	c := callOf(ctx)
	cmd, err := c.readDescriptor(desc)
	if err != nil {
		return nil, err
	}
	if !cmd.statement {
		return s.FlightServer.GetSchema(ctx, desc)
	}
	prepared, err := c.prepare(cmd.handle)
	return &flight.SchemaResult{Schema: schemaBytes(cmp.Or(prepared.DatasetSchema, messageSchema))}, err
}

// DoGet sends the answer to a ticket.
func (s *service) DoGet(ticket *flight.Ticket, stream flight.FlightService_DoGetServer) error {
	c := callOf(stream.Context())
	cmd, err := c.readCommand(ticket.Ticket)
	if err != nil || cmd.handle.message == "" {
		err = cmp.Or(c.session.CountRequest(), err)
	}
	if err != nil {
		return err
	}
	if _, ok := cmd.message.(*pb.CommandGetSqlInfo); ok {
		return s.FlightServer.DoGet(ticket, stream)
	}
	if !cmd.statement {
		return c.sendCatalog(cmd.message)
	}
	defer s.actions.runs.enter(c, cmd.run)()
	return c.sendAnswer(cmd.handle)
}

// DoExchange answers a statement whose parameters the client sends, in one call.
func (s *service) DoExchange(stream flight.FlightService_DoExchangeServer) error {
	c := callOf(stream.Context())
	desc, body, err := c.openUpload()
	if err != nil {
		return err
	}
	cmd, err := c.readDescriptor(desc)
	if err != nil {
		return err
	}
	if cmd.values, err = readValues(body); err != nil {
		return err
	}
	return c.sendAnswer(cmd.handle)
}

// DoPut takes rows to ingest, an update, or the parameters of a prepared query.
func (s *service) DoPut(stream flight.FlightService_DoPutServer) error {
	c := callOf(stream.Context())
	desc, body, err := c.openUpload()
	if errors.Is(err, io.EOF) { // ADBC sends nothing at all for a table without rows; an empty result is a count of 0
		return stream.Send(&flight.PutResult{})
	}
	if err != nil {
		return err
	}
	var result []byte
	if desc.GetType() == flight.DescriptorPATH {
		result, err = c.ingestAtPath(desc.Path, body)
	} else {
		result, err = c.put(desc.GetCmd(), body)
	}
	if err != nil {
		return err
	}
	return stream.Send(&flight.PutResult{AppMetadata: result})
}

func (c *call) put(wire []byte, body io.Reader) ([]byte, error) {
	cmd, err := c.readCommand(wire)
	if err != nil {
		return nil, err
	}
	var count int64
	switch m := cmd.message.(type) {
	case *pb.CommandPreparedStatementQuery:
		if cmd.values, err = readValues(body); err != nil {
			return nil, err
		}
		return proto.Marshal(&pb.DoPutPreparedStatementResult{PreparedStatementHandle: cmd.encode()})
	case *pb.CommandStatementIngest:
		count, err = c.ingestCommand(m, body)
	case *pb.CommandStatementUpdate: // Java's client waits for the count before it ends its upload
		count, _, err = c.update(cmd.handle, strings.NewReader(""))
	case *pb.CommandPreparedStatementUpdate, nil:
		count, _, err = c.update(cmd.handle, body)
	default:
		err = unsupported("DoPut does not take %s", proto.MessageName(m).Name())
	}
	if err != nil {
		return nil, err
	}
	return proto.Marshal(&pb.DoPutUpdateResult{RecordCount: count})
}

// maxActionBytes bounds the actions with repeated messages, which take some sixty times their bytes in memory.
const maxActionBytes = 256 << 10

// DoAction carries out an action.
func (s *service) DoAction(action *flight.Action, stream flight.FlightService_DoActionServer) error {
	if !slices.Contains(finishingActions, action.Type) {
		if err := callOf(stream.Context()).session.CountRequest(); err != nil {
			return err
		}
	}
	flat := action.Type == flightsql.CreatePreparedStatementActionType || action.Type == flightsql.ClosePreparedStatementActionType
	if !flat && len(action.Body) > maxActionBytes {
		return diag.New(diag.Limit, diag.Span{}, "this action has at most %d KiB", maxActionBytes>>10)
	}
	return s.FlightServer.DoAction(action, stream)
}

// ListActions names the actions that work.
func (s *service) ListActions(_ *flight.Empty, stream flight.FlightService_ListActionsServer) error {
	for _, name := range []string{
		flightsql.CreatePreparedStatementActionType, flightsql.ClosePreparedStatementActionType, flight.CancelFlightInfoActionType,
		flightsql.CancelQueryActionType, flight.SetSessionOptionsActionType, flight.GetSessionOptionsActionType, flight.CloseSessionActionType,
	} {
		if err := stream.Send(&flight.ActionType{Type: name}); err != nil {
			return err
		}
	}
	return nil
}

func schemaBytes(columns *arrow.Schema) []byte {
	if columns == nil {
		return nil
	}
	return flight.SerializeSchema(forDrivers(columns), memory.DefaultAllocator)
}
