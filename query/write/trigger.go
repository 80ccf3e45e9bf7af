package write

import (
	"slices"
	"strconv"

	"github.com/musterdb/muster/query/ast"
	"github.com/musterdb/muster/query/bind"
	"github.com/musterdb/muster/query/calendar"
	"github.com/musterdb/muster/query/diag"
	"github.com/musterdb/muster/query/names"
	"github.com/musterdb/muster/query/phrase"
	"github.com/musterdb/muster/query/plan"
	"github.com/musterdb/muster/storage/schema"
)

// Defaults and limits of a trigger's options.
const (
	defaultBatch     = 100
	maxBatch         = 1000
	defaultRetry     = calendar.Hour
	maxRetry         = 30 * calendar.Day
	maxTriggerFields = bind.MaxFields
)

// Trigger is CREATE TRIGGER, bound. Whether URL and Secret are well formed is not checked here.
type Trigger struct {
	Segment schema.SegmentID
	URL     string
	Secret  string
	Fields  []string // names of attributes
	// Select is the canonical text of the fields instead, if one of them is more than an attribute. Needs is what it names.
	Select string
	Needs  *names.Needs
	Batch  int
	Retry  int64 // ms

	OnEvent *bind.StoredEventTrigger // if it is on events; Segment is then their schema.EventID.FeedID
}

// CreateTrigger binds CREATE TRIGGER.
func CreateTrigger(s *ast.CreateTrigger, sch *schema.Schema, opt bind.Options) (*Trigger, error) {
	if err := checkName(s.Name.At, "a trigger", s.Name.Name, nil); err != nil {
		return nil, err
	}
	if s.ConsentScope != nil {
		return nil, diag.New(diag.Invalid, s.Name.At, "a trigger has no option %s", ast.OptionConsentScope).WithHint("give it to the channel")
	}
	t := &Trigger{}
	err := t.bindSource(s, sch, opt)
	if err != nil {
		return nil, err
	}
	t.URL, t.Secret, err = Receiver(s, opt)
	if err != nil {
		return nil, err
	}
	switch {
	case t.OnEvent != nil:
		t.Select, t.Needs = t.OnEvent.Fields, t.OnEvent.FieldsNeeds
	case len(s.Items) > 0 || bind.NamesValue(s.Fields, sch):
		t.Select, t.Needs, err = bind.StoredFields(s.Columns(), sch, opt)
	default:
		t.Fields, err = triggerFields(s.Fields, sch)
	}
	if err != nil {
		return nil, err
	}
	if t.Batch, err = triggerBatch(s.Batch); err != nil {
		return nil, err
	}
	t.Retry, err = triggerRetry(s.Retry)
	return t, err
}

// bindSource binds what the trigger is on.
func (t *Trigger) bindSource(s *ast.CreateTrigger, sch *schema.Schema, opt bind.Options) (err error) {
	if s.Event != nil {
		t.OnEvent, err = bind.StoreEventTrigger(s.Event, s.Columns(), sch, opt)
		if err == nil {
			ev, _ := sch.Event(t.OnEvent.Event)
			t.Segment = ev.ID.FeedID()
		}
		return err
	}
	seg, err := segmentNamed(s.Segment, sch)
	if err != nil {
		return err
	}
	if !seg.Live() {
		return diag.New(diag.Invalid, s.Segment.At, "%s is not a live segment, so it has no transitions to send", phrase.Name(seg.Name)).
			WithHint("make it one with CREATE OR REPLACE LIVE SEGMENT %s AS …", phrase.Name(seg.Name))
	}
	t.Segment = seg.ID
	return nil
}

// ResumePosition returns the position of RESUME TRIGGER … FROM, empty if there is none.
func ResumePosition(s *ast.ControlTrigger, opt bind.Options) (string, error) {
	return textOf(s, s.From, "a position", opt)
}

// ResumeSkip returns the instant after SKIP BEFORE in ms, 0 if the statement has none.
func ResumeSkip(s *ast.ControlTrigger, sch *schema.Schema, opt bind.Options) (int64, error) {
	if s.SkipBefore == nil {
		return 0, nil
	}
	b, err := constants(sch, opt)
	if err != nil {
		return 0, err
	}
	instant, err := b.Instant(s.SkipBefore, "SKIP BEFORE")
	if err != nil {
		return 0, err
	}
	if instant <= 0 || instant > opt.Clock {
		return 0, diag.New(diag.Invalid, s.SkipBefore.Span(), "SKIP BEFORE needs an instant between 1970 and now").
			WithHint("name the moment up to which the receiver has all, such as that of the server's loss; PAUSE TRIGGER holds later transitions")
	}
	return instant, nil
}

// textOf binds a text or a parameter of a statement; nil is the empty text.
func textOf(s ast.Stmt, x ast.Expr, what string, opt bind.Options) (string, error) {
	if err := bind.CheckParameters(s, opt.Params); err != nil || x == nil {
		return "", err
	}
	b, err := constants(&schema.Schema{}, opt)
	if err != nil {
		return "", err
	}
	o, err := b.Operand(x)
	if err != nil {
		return "", err
	}
	c, ok := plan.AsConst(o.E)
	if !ok || c.Value.Kind != schema.KindText {
		return "", diag.New(diag.Type, x.Span(), "%s is text; %s", what, o.Describe())
	}
	return c.Value.S, nil
}

func triggerFields(fields []ast.Name, sch *schema.Schema) (out []string, err error) {
	if len(fields) > maxTriggerFields {
		return nil, diag.New(diag.Limit, fields[maxTriggerFields].Span(), "a trigger sends at most %d attributes", maxTriggerFields).
			WithHint("the receiver can ask for the others by the contact's id")
	}
	for i := range fields {
		name := ast.Dotted(fields[i].Parts)
		if _, ok := sch.Attr(name); !ok {
			return nil, names.UnknownAttribute(sch, &fields[i])
		}
		if slices.Contains(out, name) {
			return nil, diag.New(diag.Invalid, fields[i].Span(), "%s is named twice", phrase.Name(name)).WithHint("leave one out")
		}
		out = append(out, name)
	}
	return out, nil
}

func triggerBatch(l *ast.Literal) (int, error) {
	if l == nil {
		return defaultBatch, nil
	}
	n, err := strconv.Atoi(l.Text)
	if err != nil || n < 1 || n > maxBatch {
		return 0, diag.New(diag.Limit, l.At, "a batch has 1 to %d transitions", maxBatch).WithHint("without the option it has up to %d", defaultBatch)
	}
	return n, nil
}

func triggerRetry(l *ast.Literal) (int64, error) {
	if l == nil {
		return defaultRetry, nil
	}
	d, err := calendar.ParseDuration(l.Text)
	if err != nil || d.Months != 0 || d.MS > maxRetry {
		return 0, diag.New(diag.Limit, l.At, "a batch is retried for at most %s", calendar.FormatDuration(maxRetry)).
			WithHint("what fails for longer is parked, and can be sent again")
	}
	return d.MS, nil
}
