package campaign

import (
	"cmp"
	"fmt"
	"maps"
	"math"
	"slices"
	"strconv"
	"strings"
	"unicode"
	"unicode/utf8"

	"github.com/musterdb/muster/cluster/catalog"
	"github.com/musterdb/muster/query/ast"
	"github.com/musterdb/muster/query/bind"
	"github.com/musterdb/muster/query/calendar"
	"github.com/musterdb/muster/query/diag"
	"github.com/musterdb/muster/query/names"
	"github.com/musterdb/muster/query/parse"
	"github.com/musterdb/muster/query/phrase"
	"github.com/musterdb/muster/query/print"
	"github.com/musterdb/muster/storage/schema"
)

// Limits of a campaign.
const (
	MaxVariants  = 100
	maxBatches   = 100
	maxNameBytes = 100 // its triggers have longer names
)

// timingOptions say when the mails are due.
var timingOptions = []string{"at", "zone", "next_day", "best_hour", "batches", "batch_gap"}

// deliveryOptions say what a request has and how it is sent. The plan does not depend on them.
var deliveryOptions = []string{"fields", "body", "fallback_body", "rate", "batch", "retry", "expires"}

// Statement returns the CREATE CAMPAIGN of a definition.
func Statement(name string, d *catalog.CampaignDefinition) string {
	var options []string
	for _, option := range ast.CampaignOptions {
		if value, given := d.Options[option]; given {
			options = append(options, option+" = "+value)
		}
	}
	text := "CREATE CAMPAIGN " + Name(name) + " FOR " + d.Audience
	if len(options) > 0 {
		text += " WITH (" + strings.Join(options, ", ") + ")"
	}
	return text
}

func treeOf(c *catalog.Campaign) (*ast.CreateCampaign, error) {
	stmt, err := parse.Statement(Statement(c.Name, &c.CampaignDefinition))
	if err != nil {
		return nil, Unplaced(err)
	}
	return stmt.(*ast.CreateCampaign), nil
}

// Valid returns the error that a stored campaign would get if it were created now.
func Valid(c *catalog.Campaign, sch *schema.Schema, opt bind.Options) error {
	stmt, err := treeOf(c)
	if err == nil {
		_, err = Base{Schema: sch, Options: opt}.Define(stmt)
	}
	return Unplaced(err)
}

// Alter returns the definition of a campaign after ALTER CAMPAIGN.
func (b Base) Alter(c *catalog.Campaign, s *ast.AlterCampaign) (catalog.CampaignDefinition, error) {
	// What is new is bound alone first, so that its mistakes have their places in the user's text.
	altered := *c
	changes, err := b.canonical(s.Audience, ReadOptions(s.Set, b.Options.Params))
	if err != nil {
		return changes, err
	}
	altered.Audience = cmp.Or(changes.Audience, c.Audience)
	altered.Options = maps.Collect(maps.All(c.Options))
	for _, option := range s.Unset {
		delete(altered.Options, option.Name)
	}
	maps.Copy(altered.Options, changes.Options)
	whole, err := treeOf(&altered)
	if err != nil {
		return changes, err
	}
	b.Options = b.WithoutParameters()
	d, err := b.Define(whole)
	return d, Unplaced(err)
}

// Define binds CREATE CAMPAIGN.
func (b Base) Define(s *ast.CreateCampaign) (d catalog.CampaignDefinition, err error) {
	if name := s.Name.Name; name == "" || len(name) > maxNameBytes || !utf8.ValidString(name) || strings.ContainsFunc(name, unicode.IsControl) {
		return d, diag.New(diag.Invalid, s.Name.At, "the name of a campaign is one line of 1 to %d bytes", maxNameBytes).WithHint("put the rest into the option description")
	}
	o := ReadOptions(s.Options, b.Options.Params)
	checkTogether(o)
	d, err = b.canonical(s.Audience, o)
	if size := len(Statement("", &d)); err == nil && size > schema.MaxSegmentText {
		err = diag.New(diag.Limit, s.Name.At, "a campaign is at most %d bytes long, not %d", schema.MaxSegmentText, size).WithHint("keep many values in a list or a static segment")
	}
	return d, err
}

func checkTogether(o *Options) {
	for _, pair := range [][2]string{
		{"fallback", "channel"}, {"fallback_after", "fallback"}, {"fallback_body", "fallback"}, {"zone", "at"}, {"next_day", "zone"},
		{"batches", "batch_gap"}, {"batch_gap", "batches"},
	} {
		if o.Has(pair[0]) && !o.Has(pair[1]) {
			o.Refuse(pair[0], "needs the option "+pair[1], "give both, or neither")
		}
	}
	switch {
	case o.Has("variant") && o.Has("split"):
		o.Refuse("split", "draws the variants, and the option variant computes them", "give one of them")
	case o.Switch("best_hour") && o.Has("zone"):
		o.Refuse("zone", "has no use beside best_hour, which follows the contact's habit in any zone", "give one of them")
	case o.Has("fallback") && strings.EqualFold(o.Word("fallback"), o.Word("channel")):
		o.Refuse("fallback", "names the campaign's own channel", "name another; a reminder on the same channel is a second campaign")
	}
}

// definer brings the parts of a campaign into the form in which they are stored.
type definer struct {
	Base
	o        *Options
	needs    names.Needs
	channels []string
}

// canonical returns the definition that has some options and an audience, which may be nil.
func (b Base) canonical(audience ast.Expr, o *Options) (catalog.CampaignDefinition, error) {
	f := &definer{Base: b, o: o}
	d := catalog.CampaignDefinition{Options: map[string]string{}}
	if audience != nil {
		cond, err := bind.StoredCondition(audience, b.Schema, b.Options, &f.needs)
		if err != nil {
			return d, err
		}
		d.Audience = print.Expr(cond)
	}
	for _, option := range ast.CampaignOptions {
		if o.Has(option) {
			d.Options[option] = f.option(option)
		}
	}
	d.Needs = catalog.NewSelectList("", &f.needs, b.Schema)
	d.Channels = f.channels
	return d, o.Err
}

func (f *definer) option(name string) string {
	o := f.o
	switch name {
	case "channel", "fallback":
		return f.channel(name)
	case "fallback_after", "batch_gap", "expires", "retry":
		return calendar.FormatDuration(o.Duration(name))
	case "variant", "zone":
		return f.value(name, schema.KindText)
	case "at":
		return f.value(name, schema.KindTimestamp, schema.KindDate)
	case "split":
		return f.split()
	case "holdout":
		return percentText(o.Buckets(name))
	case "next_day", "best_hour":
		return strings.ToUpper(strconv.FormatBool(o.Switch(name)))
	case "batches":
		return strconv.FormatInt(o.Whole(name, 2, maxBatches), 10)
	case "batch":
		return strconv.FormatInt(o.Whole(name, 1, 1000), 10)
	case "rate":
		if per := o.given[name].Per; per != nil {
			return fmt.Sprintf("%d PER %s", o.Whole(name, 1, math.MaxInt32), print.Expr(per))
		}
		o.Refuse(name, "needs a period", "write rate = 100 PER 1m")
	case "fields":
		return f.fields()
	case "record":
		if o.Word(name) == PlanEvent || o.Word(name) == "" {
			o.Refuse(name, "names the event type of the mails", "write record = sent")
		}
		return Name(o.Word(name))
	}
	return Text(o.Word(name))
}

func (f *definer) channel(option string) string {
	name := strings.ToLower(f.o.Word(option))
	if _, declared := f.Schema.Channel(name); !declared {
		f.o.note(diag.New(diag.Name, f.o.given[option].Name.At, "there is no channel %s", phrase.Name(name)).
			WithHint("CREATE CHANNEL declares who may be reached, and SHOW CHANNELS lists those there are"))
	}
	f.channels = append(f.channels, name)
	return Name(name)
}

// value binds a value of the contact. A text in the place of an instant must be one.
func (f *definer) value(option string, kinds ...schema.Kind) string {
	x := f.o.Expr(option)
	if x == nil {
		return ""
	}
	x, err := bind.StoredExpression(x, f.Schema, f.Options, &f.needs)
	if err != nil {
		f.o.note(err)
		return ""
	}
	text := print.Expr(x)
	opt := f.WithoutParameters()
	opt.Stores = true
	q, err := bind.Fields([]ast.Item{{X: x}}, f.Schema, opt)
	switch {
	case err != nil:
		f.o.note(err)
	case slices.Contains(kinds, q.Items[0].X.Type().Kind):
	case option == "at" && phrase.IsLiteral(x):
		f.o.Instant(option, f.Base)
	default:
		f.o.note(diag.New(diag.Type, x.Span(), "the option %s takes a value of the type %s, and %s", option, kinds[0], phrase.Typed(x, q.Items[0].X.Type())).
			WithHint("convert it with CAST"))
	}
	return text
}

func (f *definer) split() string {
	var variants, written []string
	var total int64
	for _, share := range f.o.given["split"].Shares {
		variant, buckets := ast.Dotted(share.Name.Parts), f.o.buckets("split", share.X)
		if slices.Contains(variants, variant) || buckets == 0 || len(variants) == MaxVariants {
			total = 0
			break
		}
		total += buckets
		variants = append(variants, variant)
		written = append(written, Name(variant)+" = "+percentText(buckets))
	}
	if total == 0 || total > allBuckets {
		f.o.Refuse("split", fmt.Sprintf("names 1 to %d different variants, whose shares are above 0 and at most 100 in all", MaxVariants), "write split = (a = 50, b = 50)")
	}
	return "(" + strings.Join(written, ", ") + ")"
}

func (f *definer) fields() string {
	items := f.o.given["fields"].Items
	called := bind.FieldNames(items)
	if len(items) == 0 || slices.Contains(called, "campaign") || slices.Contains(called, "variant") {
		f.o.Refuse("fields", "lists values of the contact, beside campaign and variant which every mail has", "write fields = (first_name, country AS land)")
		return ""
	}
	text, _, err := bind.StoredFields(items, f.Schema, f.Options)
	for i := 0; i < len(items) && err == nil; i++ {
		_, err = bind.StoredExpression(items[i].X, f.Schema, f.Options, &f.needs)
	}
	f.o.note(err)
	return "(" + text + ")"
}

// Difference is how far two definitions are apart.
type Difference uint8

// The differences, each of which may include those before it.
const (
	Same Difference = iota
	OtherDescription
	OtherDelivery
	OtherTime
	OtherMails
)

// Compare returns the difference between two definitions.
func Compare(a, b *catalog.CampaignDefinition) (d Difference) {
	if a.Audience != b.Audience {
		return OtherMails
	}
	for _, option := range ast.CampaignOptions {
		switch {
		case a.Options[option] == b.Options[option]:
		case option == "description":
			d = max(d, OtherDescription)
		case slices.Contains(deliveryOptions, option):
			d = max(d, OtherDelivery)
		case slices.Contains(timingOptions, option):
			d = max(d, OtherTime)
		default:
			return OtherMails
		}
	}
	return d
}
