package flightd

import (
	"cmp"
	"encoding/json"
	"io"
	"slices"
	"strings"

	"github.com/apache/arrow/go/v17/arrow/flight/flightsql"
	pb "github.com/apache/arrow/go/v17/arrow/flight/gen/flight"

	"github.com/musterdb/muster/cluster/api"
	"github.com/musterdb/muster/cluster/intake"
	"github.com/musterdb/muster/engine/tabular"
	"github.com/musterdb/muster/query/diag"
	"github.com/musterdb/muster/query/phrase"
)

const (
	// ingestWeight is what an ingest counts against the budget beside its message: buffers, and rows on their way to the log.
	ingestWeight = 32 << 20
	// maxBatchMemory bounds a record batch after decompression.
	maxBatchMemory = 256 << 20
)

// ingestCommand carries out Flight SQL's bulk ingest, and returns how many rows were taken.
func (c *call) ingestCommand(cmd *pb.CommandStatementIngest, body io.Reader) (int64, error) {
	if cmd.GetTemporary() || cmd.GetSchema() != "" {
		return 0, unsupported("Muster has neither temporary tables nor schemas").WithHint("name the base as the catalog")
	}
	req, exists, err := c.target(cmp.Or(cmd.GetCatalog(), c.base()), cmd.Table)
	if err != nil {
		return 0, err
	}
	const appendInstead = "use the mode append, which adds events and updates contacts"
	switch mode, name := cmd.GetTableDefinitionOptions(), phrase.Name(cmd.Table); {
	case !exists && mode.GetIfNotExist() == flightsql.TableDefinitionOptionsTableNotExistOptionFail:
		return 0, diag.New(diag.Name, diag.Span{}, "there is no table %s", name).WithHint("the mode create_append makes an event type of this name")
	case exists && mode.GetIfExists() == flightsql.TableDefinitionOptionsTableExistsOptionFail:
		return 0, diag.New(diag.Exists, diag.Span{}, "there is a table %s already", name).WithHint(appendInstead)
	case exists && mode.GetIfExists() == flightsql.TableDefinitionOptionsTableExistsOptionReplace:
		return 0, invalid("an ingest does not delete the rows of %s", name).WithHint(appendInstead)
	}
	result, err := c.ingest(req, cmd.Options, body)
	if err != nil {
		return 0, err
	}
	return result.Rows - result.Rejected - result.Erased, nil
}

// ingestAtPath takes the rows of a plain Flight client, and returns the result in JSON as HTTP has it.
func (c *call) ingestAtPath(path []string, body io.Reader) ([]byte, error) {
	base, table, err := c.readPath(path)
	if err != nil {
		return nil, err
	}
	req, _, err := c.target(base, table)
	if err != nil {
		return nil, err
	}
	result, err := c.ingest(req, nil, body)
	if err != nil {
		return nil, err
	}
	return json.Marshal(result)
}

// target finds the kind of a table. An unknown name is a new event type.
func (c *call) target(base, table string) (req intake.Request, exists bool, err error) {
	if base == "" {
		return req, false, api.ErrNoBase
	}
	sch, err := c.session.Schema(base)
	if err != nil {
		return req, false, err
	}
	req, exists = intake.IntoTable(sch, table)
	return req, exists, nil
}

// ingestOptions may also be headers of the call.
var ingestOptions = []string{"muster-batch", "muster-on-error", "muster-triggers", "muster-reuse-ids", "muster-time"}

// ingest fails for rejected rows unless it is told not to, because few programs look at the count.
func (c *call) ingest(req intake.Request, options map[string]string, body io.Reader) (*intake.Result, error) {
	for name := range options {
		if !slices.Contains(ingestOptions, name) {
			return nil, invalid("there is no option %.40q of an ingest", name).WithHint("there are %s", strings.Join(ingestOptions, ", "))
		}
	}
	option := func(name string) string { return cmp.Or(options[name], c.header(name)) }
	onError := option("muster-on-error")
	if onError != "" && onError != "skip" {
		return nil, invalid("muster-on-error is skip or left out, not %.20q", onError)
	}
	switch triggers := option("muster-triggers"); triggers {
	case "", "true", "false":
		req.Effects.Silent = triggers == "false"
	default:
		return nil, invalid("muster-triggers is true or false, not %.20q", triggers)
	}
	switch reuse := option("muster-reuse-ids"); reuse {
	case "", "true", "false":
		req.ReusesIDs = reuse == "true"
	default:
		return nil, invalid("muster-reuse-ids is true or false, not %.20q", reuse)
	}
	req.Time = option("muster-time")
	if !c.server.uploads.reserve(ingestWeight) {
		return nil, busy("uploads")
	}
	defer c.server.uploads.release(ingestWeight)
	req.Body, req.BatchKey, req.Options = body, option("muster-batch"), tabular.Options{Format: tabular.Arrow, MaxMemory: maxBatchMemory}
	result, err := c.session.Ingest(c.ctx, req)
	if err != nil {
		return result, err
	}
	if result.Rejected > 0 {
		c.warn(result.Rejection().Msg)
	}
	for _, notice := range result.Notices() {
		c.warn(notice)
	}
	if result.Rejected > 0 && onError != "skip" {
		return nil, result.Rejection().WithHint("send the fixed rows alone; with the header muster-on-error: skip, rejected rows are no error")
	}
	return result, nil
}
