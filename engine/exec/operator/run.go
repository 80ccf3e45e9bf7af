package operator

import (
	"cmp"
	"context"
	"fmt"

	"github.com/apache/arrow/go/v17/arrow"

	"github.com/musterdb/muster/engine/exec/aggregate"
	"github.com/musterdb/muster/engine/exec/answer"
	"github.com/musterdb/muster/engine/exec/vector"
	"github.com/musterdb/muster/engine/reserve"
	"github.com/musterdb/muster/engine/scalar"
	"github.com/musterdb/muster/query/calendar"
	"github.com/musterdb/muster/query/plan"
	"github.com/musterdb/muster/query/relational"
	"github.com/musterdb/muster/storage/column"
	"github.com/musterdb/muster/storage/schema"
)

// Source has the rows that a plan begins with.
type Source interface {
	// Piece hands the answer of the shards to emit, from the calling goroutine. That of a count is one row with one column.
	Piece(ctx context.Context, q *plan.Query, emit func(arrow.Record) error) error
	// Groups calls use with the merged groups of a grouped plan, again if the shards must begin again. use must not keep the table.
	Groups(ctx context.Context, q *plan.Query, use func(*aggregate.Table) error) error
	// Table calls use with the key and the columns of each row of a look-up or a list, until it returns false.
	Table(t *schema.Table, use func([]schema.Value) bool)
}

// Config is what a run needs beside its plan.
type Config struct {
	Source Source
	// Budget is the bytes that all operators may hold together. They also reserve them from Account, unless that is nil.
	Budget  int64
	Account reserve.Account
	// LacksSortTails says that some node does not know plan.NamedSortTail yet.
	LacksSortTails bool
	// Rows, if it is not nil, gets how many rows each operator has produced.
	Rows map[relational.Operator]*int64
	// Joined, if it is not nil, is told how many texts all string_agg and array_agg have joined so far, before a row is passed on.
	// Its error ends the statement. One cell may so hold what would else be very many rows.
	Joined func(texts int64) error
	// Spend, if it is not nil, is told of all work: a step for each row that an operator produces, and for each node of an expression
	// that is evaluated. Its error ends the statement.
	Spend func(steps int) error

	merged answer.Groups // what a MergedGroups reads
}

// AnswerSchema returns the schema of a plan's answer.
func AnswerSchema(p *relational.Plan) *arrow.Schema {
	return answer.AnswerSchema(&plan.Query{Items: p.Answer, Visible: len(p.Answer)})
}

// Run places a plan, and hands its answer to emit. A record is valid during the call.
// The errors of the Source and of emit come back as they are.
func Run(ctx context.Context, p *relational.Plan, cfg Config, emit func(arrow.Record) error) error {
	e, err := newExecution(withJoinedCount(ctx), p, cfg, newMemory(cfg.Budget, cfg.Account))
	if err != nil {
		return err
	}
	defer e.memory.releaseAll()
	if err := p.Place(placer{e}); err != nil {
		return err
	}
	columns := make([]relational.ColumnID, len(p.Answer))
	for k, item := range p.Answer {
		columns[k], _ = relational.ColumnOf(item.X)
	}
	distinct := e.inputLayout(p.Root, columns)
	root := e.arranged(e.compile(p.Root, distinct.ids), distinct, columns)
	if err := e.prepare(); err != nil {
		return err
	}
	err = e.writeRecords(root, typesOf(e.refs(columns)), AnswerSchema(p), func(r arrow.Record) error {
		if err := e.reportJoined(); err != nil {
			return err
		}
		return emit(r)
	})
	return cmp.Or(e.reportJoined(), err)
}

// execution is one run of a plan on the node that was asked, or one worker's run of a shipped subtree.
type execution struct {
	Config
	ctx   context.Context
	plan  *relational.Plan
	env   scalar.Env
	shard *shardRun // nil on the node that was asked

	memory     *memory
	lease      reserve.Lease // of all holdings
	heldBytes  int64
	scratch    vector.Scratch // the stack of batches
	batchTexts *holding       // the texts of boxed values on that stack
	width      int            // the columns of all operators together
	batchRows  int            // the most rows that an operator puts into a batch
	// generation changes with the shard. What expressions have cached about dictionaries is dropped then.
	generation int

	row        []scalar.Value // the current row, by column
	key        []byte         // scratch for one encoded value or key
	textBuffer column.TextBuffer
	texts      textReader
	codes      []int32 // scratch for the numbers of some texts

	computedColumns map[relational.ColumnID]evaluator
	ctes            map[*relational.CTE]*materialised
	recursions      map[relational.ColumnID]*recursion   // by their Round
	broadcasts      map[int][]*rowStore                  // by their Number; see ComputeBroadcast
	parameters      map[relational.ColumnID]scalar.Value // see ComputeParameter
	keyFilters      map[*relational.Scan][]plan.Expr     // while a reduction reads the piece
	keyScans        map[*relational.Scan]*keyScan
	// preparations compute what is needed only once. Each comes after those that it depends on.
	preparations []func() error
	recomputed   int   // see maxRecomputed
	failed       error // the first error of compiling
}

func newExecution(ctx context.Context, p *relational.Plan, cfg Config, m *memory) (*execution, error) {
	zone, err := calendar.OfBase(p.Zone)
	e := &execution{
		Config: cfg, ctx: ctx, plan: p, env: scalar.Env{Clock: p.Clock, Zone: zone}, memory: m, lease: reserve.Lease{Account: m}, generation: 1,
		row: make([]scalar.Value, len(p.Columns)), computedColumns: map[relational.ColumnID]evaluator{}, recursions: map[relational.ColumnID]*recursion{},
	}
	e.env.Overall = cfg.merged.Overall
	e.batchRows = maxBatchRows // until prepare knows the width
	e.ctes = map[*relational.CTE]*materialised{}
	e.broadcasts = map[int][]*rowStore{}
	e.parameters = map[relational.ColumnID]scalar.Value{}
	e.keyFilters = map[*relational.Scan][]plan.Expr{}
	e.keyScans = map[*relational.Scan]*keyScan{}
	e.batchTexts = e.newHolding()
	return e, err
}

// maxBatchCells bounds the batches that are under way at once, whose memory is not counted.
const maxBatchCells = 1 << 18

// prepare ends compiling, and runs the preparations that this has added. No preparation or producer calls it.
func (e *execution) prepare() error {
	if e.failed != nil {
		return answer.Failure(e.failed)
	}
	e.row = append(e.row, make([]scalar.Value, len(e.plan.Columns)-len(e.row))...) // placing adds columns
	e.batchRows = max(1, min(maxBatchRows, maxBatchCells/(e.width+1)))
	preparations := e.preparations
	e.preparations = nil
	// Without pieces nothing is computed before it is needed, which it may never be.
	for i := 0; i < len(preparations) && len(e.plan.Pieces) > 0; i++ {
		if err := preparations[i](); err != nil {
			return err
		}
	}
	return nil
}

// consumer takes a batch.
type consumer func(batch) error

// producer calls next with each of its batches, until that returns an error. It may be run again, but not from next.
type producer func(next consumer) error

// compile makes a producer of some different columns of an operator.
func (e *execution) compile(op relational.Operator, wanted []relational.ColumnID) producer {
	var produce producer
	has := layoutOf(wanted)
	switch op := op.(type) {
	case *relational.Scan:
		produce, has = e.scan(op), layoutOf(op.Columns)
	case *relational.Shipped:
		produce = e.shipped(op, wanted)
	case *relational.Broadcast:
		produce, has = e.broadcast(op), layoutOf(op.Columns)
	case *relational.MergedGroups:
		produce, has = e.mergedGroups(op)
	case *relational.CTEScan:
		produce = e.cteScan(op, wanted)
	case *relational.Enumerate:
		produce, has = e.enumerate(op, wanted)
	case *relational.TableScan:
		produce = e.tableScan(op, wanted)
	case *relational.FunctionScan:
		produce = e.functionScan(op, wanted)
	case *relational.Values:
		produce = e.values(op, wanted)
	case *relational.SingleRow:
		produce, has = func(next consumer) error { return next(batch{rows: 1}) }, layoutOf()
	case *relational.Filter:
		produce, has = e.filter(op, wanted)
	case *relational.Project:
		produce, has = e.project(op, wanted)
	case *relational.Join:
		produce, has = e.join(op, wanted)
	case *relational.LateralJoin:
		produce, has = e.lateralJoin(op, wanted)
	case *relational.Index:
		return e.spending(e.lookUp(op, wanted))
	case *relational.Recursion:
		produce, has = e.recursion(op), layoutOf(op.Columns)
	case *relational.LastRound:
		produce, has = e.lastRound(op), layoutOf(op.Columns)
	case *relational.Aggregate:
		g, columns := e.newGrouper(op, wanted)
		produce, has = g.produce, columns
	case *relational.Window:
		produce, has = e.window(op, wanted, 0)
	case *relational.Sort:
		produce = e.sort(op, wanted)
	case *relational.Limit:
		produce = e.limit(op, wanted)
	case *relational.Append:
		produce = e.append(op, wanted)
	default:
		e.failed = fmt.Errorf("there is no operator %T", op)
	}
	return e.counted(op, e.arranged(produce, has, wanted))
}

// counted returns a producer that notes its rows for EXPLAIN ANALYZE, if that asks.
func (e *execution) counted(op relational.Operator, produce producer) producer {
	produce = e.spending(produce)
	if e.Rows == nil {
		return produce
	}
	rows := new(int64)
	e.Rows[op] = rows
	return func(next consumer) error {
		return produce(func(b batch) error {
			*rows += int64(b.rows)
			return next(b)
		})
	}
}

// spending returns a producer that tells Spend of its rows.
func (e *execution) spending(produce producer) producer {
	if e.Spend == nil {
		return produce
	}
	return func(next consumer) error {
		return produce(func(b batch) error {
			if err := e.Spend(b.rows); err != nil {
				return err
			}
			return next(b)
		})
	}
}

func (e *execution) spend(steps int) error {
	if e.Spend == nil {
		return nil
	}
	return e.Spend(steps)
}
