package ingest

import (
	"cmp"
	"context"
	"errors"
	"io"
	"slices"

	"github.com/musterdb/muster/engine/tabular"
	"github.com/musterdb/muster/query/ast"
	"github.com/musterdb/muster/query/bind"
	"github.com/musterdb/muster/query/calendar"
	"github.com/musterdb/muster/query/diag"
	"github.com/musterdb/muster/query/names"
	"github.com/musterdb/muster/query/write"
	"github.com/musterdb/muster/storage/schema"
)

// Config configures an Import.
type Config struct {
	Stmt      *ast.CopyFrom // it has no file for the rows of a request
	Dialect   tabular.Dialect
	Delimiter byte // between the fields of a CSV
	Skips     bool // skip bad rows instead of failing at the first
	// Rounds rounds a number whose scale exceeds that of a type that cannot widen. Otherwise its row is rejected.
	Rounds bool
	// AnyCurrency stores prices in several currencies without a question.
	AnyCurrency bool
	// Snapshot says that each row is complete, so a key of JSON that it lacks is null. Otherwise the stored value stays.
	Snapshot bool
	// RejectsUndeclared rejects the rows with a key of JSON that the table lacks and cannot get. Otherwise such a key fails the import.
	RejectsUndeclared bool
	// OnlyNamed, unless nil, says which columns * leaves out.
	OnlyNamed func(column string) bool
	// Accepted, unless nil, says that the caller can answer questions that only a COPY asks.
	Accepted *tabular.Acceptance
	// Identifiers are the properties that tell events apart, beside their contact and event_id.
	Identifiers []string
	Options     func(*schema.Schema) bind.Options
	// Fit applies schema changes and returns the new schema. It must first wait until all previously mapped rows are written.
	Fit  func(context.Context, []write.Field) (*schema.Schema, error)
	Find Find // needed where the statement has BY
	// Peek is a Find that leaves no trace, for values that may be no row's. Without BY it finds ids. It may be nil.
	Peek Find
	// FindIDs may be nil.
	FindIDs FindIDs
	// Outlines, unless nil, is shared with other imports.
	Outlines *OutlineCache
}

// Import turns the batches of one file or request into changes. After Survey, each column's type and format are inferred from all
// its cells. Without Survey they are inferred from the cells so far, and Map fails if later cells contradict how earlier ones were
// read. The schema changes only when rows are about to be written. An Import is not safe for concurrent use.
type Import struct {
	cfg Config
	sch *schema.Schema // of the base

	survey     tabular.Survey
	surveyed   bool           // the survey has seen the whole file
	columns    []names.Column // the input columns seen so far
	shape      int            // the Batch.Shape from which columns was built
	overflow   keyOverflow
	openScales bool               // see tabular.Column.OpenScale
	outline    *write.MappingPlan // bound against columns and sch; nil after either changes
	cached     *cachedOutline     // the cache entry of outline, if any
	expects    bool               // the survey knows how outline uses the columns
	last       boundMapping       // the mapping whose targets were last needed

	midnights map[int]*midnightEvidence // by column; nil without typed timestamps

	decision *decision              // nil when it must be recomputed
	found    []tabular.Finding      // how the batches so far were read
	grown    map[string]schema.Type // per field: the type that failed conversions need
	grownBy  map[string]string      // per field: the last such value, with its line
	denied   map[write.Field]bool   // schema changes that must not be requested again
	answered string                 // the tabular.Batch.Answered of all batches
	report   reportState
	matches  []Match // for the current batch; nil until resolved
	ids      idFinder
}

// NewImport begins an import into a base with a schema.
func NewImport(cfg Config, sch *schema.Schema) *Import {
	zone := calendar.Find(sch.ZoneName())
	return &Import{cfg: cfg, sch: sch, survey: tabular.Survey{Dialect: cfg.Dialect, Delimiter: cfg.Delimiter, Now: cfg.Options(sch).Clock, Zone: zone}}
}

// Schema returns the base's schema as the import knows it. The changes that Map returns are made under it.
func (im *Import) Schema() *schema.Schema { return im.sch }

// Use switches to a newer schema, and invalidates all that was bound against the old one.
func (im *Import) Use(sch *schema.Schema) {
	im.sch = sch
	im.outline = nil
	im.decision = nil
}

// Plan returns the mapping of the last batch; nil if no row could be read yet.
func (im *Import) Plan() *write.MappingPlan {
	if im.decision == nil {
		return nil
	}
	return im.decision.plan
}

// NeedsSurvey says, given a file's first batch, whether later cells could affect inference.
func (im *Import) NeedsSurvey(first *tabular.Batch) (bool, error) {
	if im.nothingParsed(first) {
		return true, nil
	}
	err := im.outlineOf(first)
	// Any later line of a CSV may raise a question, which must come before the first write.
	mayAskLater := first.Full && slices.ContainsFunc(im.columns, func(c names.Column) bool { return c.Text })
	return err == nil && (mayAskLater || im.needsSurvey()), err
}

// Survey runs the inference pass over the whole file. next must use a separate reader from the one that feeds Map.
func (im *Import) Survey(ctx context.Context, next func() (*tabular.Batch, error)) error {
	for ctx.Err() == nil {
		b, err := next()
		if errors.Is(err, io.EOF) {
			im.surveyed = im.outline != nil
			return nil
		}
		if err == nil {
			err = im.checkLines(b)
		}
		if err == nil && !im.nothingParsed(b) {
			err = im.surveyBatch(b)
		}
		if err != nil {
			return err
		}
	}
	return ctx.Err()
}

// nothingParsed says whether every row so far failed to parse. The caller then reports the parse errors rather than missing columns.
func (im *Import) nothingParsed(b *tabular.Batch) bool {
	return im.columns == nil && b.Rows == 0 && len(b.RowErrors) > 0
}

// needsSurvey says whether a cell may change how others are read.
func (im *Import) needsSurvey() bool {
	return im.openScales || slices.ContainsFunc(im.columns, func(c names.Column) bool { return c.Keyed }) ||
		slices.ContainsFunc(im.allTargets(im.outline), func(t target) bool {
			if im.midnights != nil && im.mayGiveDays(t) {
				return true
			}
			isText := func(i int) bool { return im.columns[i].Text }
			asksTypes := im.isNew(im.outline, t.name) || isComputed(t) || im.outline.Table != nil
			return len(t.readings) > 0 || t.form.Was.Storable() || asksTypes && slices.ContainsFunc(t.columns, isText)
		})
}

// surveyBatch binds the outline over a batch, and adds the batch to the survey.
func (im *Import) surveyBatch(b *tabular.Batch) error {
	err := im.outlineOf(b)
	if err == nil {
		im.addToSurvey(b)
	}
	return err
}

func (im *Import) addToSurvey(b *tabular.Batch) {
	im.expect()
	im.survey.Add(b)
}

// expect tells the survey what the outline reads the columns for, once after each binding.
func (im *Import) expect() {
	if !im.expects {
		im.survey.Expect(im.uses(im.outline, nil))
		im.expects = true
	}
}

// outlineOf binds the outline for a batch, reusing the current one if the columns are unchanged.
func (im *Import) outlineOf(b *tabular.Batch) error {
	refusalsChanged := im.overflow.add(b, im.sch, im.cfg.Stmt.Target.Name)
	if refusalsChanged || im.columns == nil || im.shape != b.Shape() {
		if err := im.cfg.Dialect.CheckColumns(b.Columns); err != nil {
			return diag.New(diag.Invalid, im.fileSpan(), "%v", err).WithHint("write the column's name as its header has it, as in decimal = 'amount=,'")
		}
		im.columns = make([]names.Column, len(b.Columns))
		im.shape = b.Shape()
		im.outline = nil
		im.decision = nil
		undeclared := im.refusalOfUndeclared()
		for i := range b.Columns {
			im.columns[i] = FileColumn(&b.Columns[i])
			im.columns[i].Refused = im.overflow.refusal(i)
			if undeclared != "" && im.columns[i].Keyed { // the mapping heeds it only for a key that the table lacks
				im.columns[i].Refused = undeclared
			}
			im.columns[i].OnlyNamed = im.cfg.OnlyNamed != nil && im.cfg.OnlyNamed(b.Columns[i].Name)
			im.openScales = im.openScales || b.Columns[i].OpenScale()
		}
	}
	if err := im.watchMidnights(b); err != nil {
		return err
	}
	err := im.bindOutline()
	if known, ok := errors.AsType[*diag.Error](err); ok && known.Code == diag.Type {
		return im.bindTypedOutline(b)
	}
	return err
}

// refusalOfUndeclared returns why a row with a key that the table lacks is rejected, or "" if it is not.
func (im *Import) refusalOfUndeclared() string {
	if !im.cfg.RejectsUndeclared {
		return ""
	}
	if im.sch.Options.Mode == schema.Strict {
		return "it is not declared, and the base is strict; declare it, or leave it out"
	}
	return ""
}

// bindOutline binds the outline, unless it is bound.
func (im *Import) bindOutline() (err error) {
	if im.outline != nil {
		return nil
	}
	im.last, im.cached, err = im.cfg.Outlines.outline(im.cfg.Stmt, im.columns, im.sch, im.cfg.Options)
	if err != nil {
		return err
	}
	im.outline = im.last.plan
	im.expects = false
	return nil
}

// allTargets is the function allTargets, computed once for each mapping. The result must not be changed.
func (im *Import) allTargets(p *write.MappingPlan) []target {
	if im.last.plan != p {
		im.last = boundMapping{p, allTargets(p)}
	}
	return im.last.targets
}

// maxRounds bounds how often a batch is mapped again after a widening or a schema change, including concurrent ones.
const maxRounds = 10

// Map converts a batch to a change under Schema, first altering the schema if needed. The result shares memory with the batch.
func (im *Import) Map(ctx context.Context, b *tabular.Batch) (Result, error) {
	res, err := im.mapAndFit(ctx, b)
	if err == nil {
		im.addUnsplit(ctx, b, &res)
	}
	return res, err
}

func (im *Import) mapAndFit(ctx context.Context, b *tabular.Batch) (Result, error) {
	res, err := im.draft(ctx, b)
	for round := 0; err == nil && im.decision != nil && im.decision.changes(); round++ {
		// A batch that writes nothing must not alter the schema.
		if res.Rows == 0 || len(res.Rejected) > 0 && !im.cfg.Skips {
			return Result{Rejected: res.Rejected, Filtered: res.Filtered, Unstored: res.Unstored}, nil
		}
		if round == maxRounds {
			return Result{}, errSchemaUnstable
		}
		// The resulting schema may differ from the draft, so the batch is mapped again.
		err = im.applyDraft(ctx)
		if err == nil {
			res, err = im.mapWithWidening(ctx, b)
		}
	}
	im.report.count(b, &res)
	return res, err
}

var errSchemaUnstable = diag.New(diag.Conflict, diag.Span{}, "others change the base's schema all the time").
	WithHint("make the attributes or the event type first, with CREATE ATTRIBUTE or CREATE EVENT")

// Draft is a dry run of Map. It builds the change against the draft schema and leaves the base unchanged.
func (im *Import) Draft(ctx context.Context, b *tabular.Batch) (Result, error) {
	res, err := im.draft(ctx, b)
	if err == nil {
		im.addUnsplit(ctx, b, &res)
	}
	im.report.count(b, &res)
	return res, err
}

func (im *Import) draft(ctx context.Context, b *tabular.Batch) (Result, error) {
	im.matches = nil
	if err := im.checkLines(b); err != nil {
		return Result{}, err
	}
	if im.nothingParsed(b) {
		return Result{Rejected: Unread(b)}, nil
	}
	if im.surveyed && !im.knows(b) {
		return Result{}, diag.New(diag.Conflict, diag.Span{}, "the file has changed while it was read").WithHint("run the statement again once it is written")
	}
	if im.surveyed {
		return im.mapWithWidening(ctx, b)
	}
	return im.draftOfStream(ctx, b)
}

// draftOfStream maps a batch without a prior survey, inferring from this batch and earlier ones.
func (im *Import) draftOfStream(ctx context.Context, b *tabular.Batch) (Result, error) {
	if err := im.outlineOf(b); err != nil {
		return Result{}, err
	}
	res, done := im.mapPlain(b)
	if done {
		return res, nil
	}
	im.addToSurvey(b)
	if im.needsSurvey() || im.survey.HasDoubtfulIDs() {
		im.decision = nil
	}
	res, err := im.mapWithWidening(ctx, b)
	if err == nil {
		im.keepIfPlain(b, &res)
	}
	return res, err
}

// knows says whether the survey has seen the columns of a batch.
func (im *Import) knows(b *tabular.Batch) bool {
	same := func(c tabular.Column, seen names.Column) bool { return c.Name == seen.Name }
	return b.Shape() <= im.shape && slices.EqualFunc(b.Columns, im.columns[:min(len(b.Columns), len(im.columns))], same)
}

// mapWithWidening maps a batch, and retries with a new decision while failed conversions can be fixed by widening.
func (im *Import) mapWithWidening(ctx context.Context, b *tabular.Batch) (res Result, err error) {
	for range maxRounds {
		if im.decision == nil || im.decision.mapper == nil {
			im.decision, err = im.decide()
			if err != nil {
				return Result{}, err
			}
		}
		for i := range min(len(b.Columns), len(im.found)) {
			b.Columns[i].Form = im.found[i].Form
		}
		im.decision.mapper.finder = im.finderOfIDs(ctx)
		if err := im.match(ctx, b); err != nil {
			return Result{}, err
		}
		res = im.decision.mapper.Map(b)
		if im.ids.err != nil {
			return Result{}, im.ids.err
		}
		widens := im.requestWidening(res.misfits)
		if !widens {
			return res, nil
		}
		im.decision = nil
	}
	return Result{}, errSchemaUnstable
}

// applyDraft applies the drafted schema changes to the base, and records which took effect.
func (im *Import) applyDraft(ctx context.Context) error {
	d := im.decision
	sch, err := im.cfg.Fit(ctx, d.fields)
	if err != nil {
		return err
	}
	target := im.cfg.Stmt.Target.Name
	for _, f := range d.fields {
		was, _ := im.sch.TypeOf(target, f.Name)
		had := !im.lacks(d.plan, f.Name)
		is, _ := sch.TypeOf(target, f.Name)
		switch {
		case !had && is.Storable():
			im.report.made = append(im.report.made, Typed{f.Name, is, im.reasonOf(d.plan, f.Name)})
		case had && is != was && f.Type.Storable():
			im.report.widened = append(im.report.widened, Typed{f.Name, is, im.causeOf(f.Name, is)})
		}
		if im.denied == nil {
			im.denied = map[write.Field]bool{}
		}
		im.denied[write.Field{Name: f.Name, Form: f.Form}] = true // request a format only once, whatever the outcome
		im.denied[write.Field{Name: f.Name, Type: f.Type}] = had && is == was
	}
	im.report.beside = cmp.Or(im.report.beside, im.outline.Beside)
	im.Use(sch)
	return nil
}
