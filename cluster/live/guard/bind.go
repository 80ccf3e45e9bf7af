package guard

import (
	"cmp"
	"slices"
	"strconv"
	"strings"

	"github.com/musterdb/muster/cluster/catalog/guardrules"
	"github.com/musterdb/muster/engine/incremental/transition"
	"github.com/musterdb/muster/query/ast"
	"github.com/musterdb/muster/query/bind"
	"github.com/musterdb/muster/query/calendar"
	"github.com/musterdb/muster/query/diag"
	"github.com/musterdb/muster/query/phrase"
	"github.com/musterdb/muster/storage/schema"
)

// Limits and defaults of the options.
const (
	maxDuration    = 3650 * calendar.Day
	maxQuota       = 10_000_000
	maxCap         = guardrules.MaxCap
	maxChannelName = 64 // bytes
	defaultChannel = guardrules.DefaultChannel
)

// Bind checks the guards of CREATE TRIGGER. It returns nil if they hold nothing back.
func Bind(stmt *ast.CreateTrigger, sch *schema.Schema) (*Rules, error) {
	if stmt.Guards == nil {
		stmt = new(*stmt)
		stmt.Guards = &ast.Guards{}
	}
	g := stmt.Guards
	var b binder
	r := &Rules{
		Causes: b.causes(g.Causes), Delayed: g.After != nil, After: b.duration("after", g.After, 0), Expires: b.duration("expires", g.Expires, 1),
		Once: b.truth(g.Once), Every: b.duration("every", g.Every, 1), Hours: b.hours(g.Hours), Zone: b.zone(g.Zone, sch),
		Rate: b.quota("rate", g.Rate, maxQuota), Brake: b.quota("brake", g.Brake, maxQuota), Cap: b.cap(g.Cap, sch), Channel: b.channel(g),
	}
	b.events(stmt, r, sch)
	b.flow(stmt, r, sch)
	if err := cmp.Or(b.err, contradiction(stmt, r)); err != nil || r.String() == "" && !r.OnEvent && !r.IsFlow() {
		return nil, err
	}
	return r, nil
}

// contradiction refuses options that do not go together.
func contradiction(stmt *ast.CreateTrigger, r *Rules) error {
	switch g := stmt.Guards; {
	case r.Once && r.Every > 0:
		return diag.New(diag.Invalid, g.Every.At, "once allows a contact one transition ever, and every allows more").WithHint("leave one out")
	case r.Zone != "" && !r.Hours.Given():
		return diag.New(diag.Invalid, g.Zone.Span(), "zone says whose clock the sending hours go by, and there are none").WithHint("add hours = '09:00-20:00'")
	case r.Expires > 0 && r.Expires <= r.ReadyAt(&Transition{}):
		return diag.New(diag.Invalid, g.Expires.At, "every transition would expire while it waits for %s", calendar.FormatDuration(r.ReadyAt(&Transition{}))).
			WithHint("expires counts from the instant at which the transition was due, not from the end of the wait; make it longer")
	case r.IsFlow() && stmt.Direction == ast.BothDirections && !r.OnEvent:
		return diag.New(diag.Invalid, stmt.Segment.At, "steps and a hold-out follow one kind of transition, and the trigger sends both").WithHint("write ENTERED or LEFT after the segment")
	case r.Counts() && stmt.Direction == ast.BothDirections && !r.OnEvent:
		return diag.New(diag.Invalid, stmt.Segment.At, "once, every, cap, channel and record count one kind of transition, and the trigger sends both").
			WithHint("write ENTERED or LEFT after the segment")
	}
	return nil
}

// binder checks the options one by one. It keeps the first error, so that Bind can read as one literal.
type binder struct{ err error }

func (b *binder) fail(err error) { b.err = cmp.Or(b.err, err) }

func (b *binder) causes(written []ast.Ident) (causes []string) {
	known := transition.CauseNames()
	for _, c := range written {
		name := strings.ToLower(c.Name)
		if !slices.Contains(known, name) {
			b.fail(diag.New(diag.Name, c.At, "there is no cause %s", phrase.Name(c.Name)).WithHint("the causes are %s", strings.Join(known, ", ")))
		} else if !slices.Contains(causes, name) {
			causes = append(causes, name)
		}
	}
	return causes
}

func (b *binder) truth(l *ast.Literal) bool {
	if l != nil && l.Kind != ast.LitBool {
		b.fail(diag.New(diag.Type, l.At, "once is TRUE or FALSE").WithHint("write once = TRUE"))
	}
	return l != nil && l.Text == "TRUE"
}

func (b *binder) duration(option string, l *ast.Literal, minMS int64) int64 {
	if l == nil {
		return 0
	}
	d, err := calendar.ParseDuration(l.Text)
	switch {
	case err == nil && d.Months != 0:
		b.fail(diag.New(diag.Invalid, l.At, "%s takes a fixed length of time, and months and years have none", option).WithHint("write days, such as 30d or 365d"))
	case err != nil || d.MS < minMS || d.MS > maxDuration:
		b.fail(diag.New(diag.Limit, l.At, "%s takes a duration from %s to %s", option, calendar.FormatDuration(minMS), calendar.FormatDuration(maxDuration)).
			WithHint("leave the option out for no limit"))
	}
	return d.MS
}

func (b *binder) quota(option string, q *ast.Quota, limit int) Quota {
	if q == nil {
		return Quota{}
	}
	if q.Count == nil || q.Attribute != nil { // only a tree can say this
		b.fail(diag.New(diag.Invalid, q.Per.At, "%s takes a number PER a duration", option).WithHint("write %s = 3 PER 1d", option))
		return Quota{}
	}
	count, err := strconv.Atoi(q.Count.Text)
	if err != nil || count < 1 || count > limit {
		b.fail(diag.New(diag.Limit, q.Count.At, "%s takes a number from 1 to %d", option, limit).WithHint("leave the option out for no limit; PAUSE TRIGGER stops all sending"))
	}
	return Quota{Count: count, Per: b.duration(option, q.Per, 1)}
}

func (b *binder) cap(q *ast.Quota, sch *schema.Schema) Quota {
	if q == nil || q.Attribute == nil {
		return b.quota("cap", q, maxCap)
	}
	bound := Quota{Count: maxCap, Per: b.duration("cap", q.Per, 1), Attribute: ast.Dotted(q.Attribute.Parts)}
	a, err := bind.GuardAttribute(q.Attribute, sch)
	if err != nil {
		b.fail(err)
	} else if kind := a.Type.Kind; kind != schema.KindInt && kind != schema.KindDecimal && kind != schema.KindFloat {
		b.fail(diag.New(diag.Type, q.Attribute.Span(), "%s cannot hold a cap", phrase.Name(a.Name)).WithHint("name an attribute with numbers from 0 to %d", maxCap))
	}
	if q.Count == nil {
		return bound
	}
	bound.Count, err = strconv.Atoi(q.Count.Text)
	if err != nil || bound.Count < 0 || bound.Count > maxCap {
		b.fail(diag.New(diag.Limit, q.Count.At, "cap takes a number from 0 to %d here", maxCap).WithHint("it is the cap of contacts without a value"))
	}
	return bound
}

func (b *binder) hours(l *ast.Literal) Hours {
	if l == nil {
		return Hours{}
	}
	h, ok := guardrules.ParseHours(l.Text)
	if !ok {
		b.fail(diag.New(diag.Invalid, l.At, "the hours are two times of day with a hyphen between them").
			WithHint("write '09:00-20:00', '22:00-06:00' for hours over midnight, or with weekdays 'Mon-Fri 09:00-20:00, Sat 10:00-14:00'"))
	} else if !h.Given() {
		b.fail(diag.New(diag.Invalid, l.At, "the hours begin and end at the same time, which may mean never or always").WithHint("leave the option out to send at any time"))
	}
	return h
}

func (b *binder) zone(name *ast.Name, sch *schema.Schema) string {
	if name == nil {
		return ""
	}
	a, err := bind.GuardAttribute(name, sch)
	if err != nil {
		b.fail(err)
	} else if a.Type.Kind != schema.KindText || a.ID == schema.AttrIDOf {
		b.fail(diag.New(diag.Type, name.Span(), "%s cannot hold a zone", phrase.Name(a.Name)).WithHint("name a TEXT attribute with values such as 'Europe/Warsaw' or '-05:00'"))
	}
	return ast.Dotted(name.Parts)
}

func (b *binder) channel(g *ast.Guards) string {
	switch {
	case g.Channel == nil && (g.Cap == nil || g.CapOf != nil):
		return ""
	case g.Channel == nil:
		return defaultChannel
	case g.Channel.Name == "" || len(g.Channel.Name) > maxChannelName:
		b.fail(diag.New(diag.Limit, g.Channel.At, "the name of a channel has 1 to %d bytes", maxChannelName).WithHint("write channel = mail"))
	}
	return strings.ToLower(g.Channel.Name) // or Mail and mail would have a cap each
}
