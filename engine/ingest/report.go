package ingest

import (
	"cmp"
	"fmt"
	"slices"

	"github.com/musterdb/muster/engine/scalar"
	"github.com/musterdb/muster/engine/tabular"
	"github.com/musterdb/muster/query/phrase"
	"github.com/musterdb/muster/query/write"
	"github.com/musterdb/muster/storage/schema"
)

// Typed is a field with its type and, if the type may surprise, the reason for it.
type Typed struct {
	Name   string
	Type   schema.Type
	Reason string
}

// Report describes an import's schema changes and how it read the columns.
type Report struct {
	New     []Typed
	Widened []Typed
	Renamed []write.Renamed
	LeftOut []string // Notes say why
	Notes   []string
	Notices []tabular.Notice // the Notes as data
}

// reportState accumulates what the report needs across decisions and batches.
type reportState struct {
	made, widened []Typed
	beside        string // an existing event type whose name resembles the new one's
	mended        repairCounts
	nullWords     nullWords
	countedTo     int64 // the last row of the batches that were counted
}

// count adds the counts of a batch, once however often it is drafted and mapped.
func (t *reportState) count(b *tabular.Batch, res *Result) {
	if b.First <= t.countedTo {
		return
	}
	t.countedTo = b.First + int64(b.Source) - 1
	t.mended.add(res.mended)
	t.nullWords.add(res.nullWords)
}

// Report says what became of the columns so far.
func (im *Import) Report() Report {
	r := Report{New: im.report.made, Widened: im.report.widened}
	if im.decision == nil {
		return r
	}
	p := im.decision.plan
	r.Renamed = slices.Clone(p.Renamed)
	r.LeftOut = slices.Clone(p.LeftOut)
	r.Notices = tabular.NoticesOf(p.Notes...)
	if im.report.beside != "" {
		text := fmt.Sprintf("%s is a new event type; the base also has %s", phrase.Name(im.cfg.Stmt.Target.Name), phrase.Name(im.report.beside))
		r.Notices = append(r.Notices, tabular.Notice{Text: text})
	}
	for i := range im.found {
		r.Notices = append(r.Notices, im.found[i].Notices()...)
	}
	r.Notices = slices.Concat(
		r.Notices,
		tabular.NoticesOf(im.notesOnMidnights()...),
		im.report.mended.notices(),
		im.report.nullWords.notices(),
	)
	r.Notes = tabular.TextsOf(r.Notices)
	return r
}

// Drafted returns the fields that the batches of Draft would create, and those that they would widen.
func (im *Import) Drafted() (created, widened []Typed) {
	d := im.decision
	if d == nil {
		return nil, nil
	}
	for _, f := range d.fields {
		switch {
		case !f.Type.Storable(): // only its form is remembered
		case im.lacks(d.plan, f.Name):
			created = append(created, Typed{Name: f.Name, Type: f.Type})
		default:
			widened = append(widened, Typed{f.Name, f.Type, cmp.Or(d.causes[f.Name], im.grownBy[f.Name])})
		}
	}
	return created, widened
}

// Describe says whether a field of the latest mapping is missing from the base, and explains its inferred type.
func (im *Import) Describe(name string) (lacking bool, reason string) {
	lacking = im.lacks(im.Plan(), name)
	if cause := im.decision.causes[name]; cause != "" && !lacking {
		was, _ := im.sch.TypeOf(im.cfg.Stmt.Target.Name, name)
		return false, fmt.Sprintf("was %s; %s", was, cause)
	}
	return lacking, im.reasonOf(im.Plan(), name)
}

// causeOf names the cell that forced a field to TEXT or SET. Wider numbers and times keep their meaning and need no explanation.
func (im *Import) causeOf(name string, is schema.Type) string {
	if is.Kind != schema.KindText && is.Kind != schema.KindSet {
		return ""
	}
	return im.decision.causes[name]
}

func (im *Import) reasonOf(p *write.MappingPlan, name string) string {
	for _, t := range targetsOf(p) {
		if i, direct := directColumn(t.x); direct && t.name == name {
			return im.found[i].Reason
		}
	}
	return ""
}

// The kinds of cells that the report counts, because they were normalised or may have been meant differently.
const (
	blankIDs = iota
	decimalIDs
	groupedIDs
	unmendedIDs
	integerKeys
	paddedKeys
	unmendedKeys
)

const keepExact = "ids = 'exact' takes them as they are written"

var repairNotes = [...]struct{ noun, says, advice string }{
	blankIDs:   {"id", "the blanks round %s such as %s were left out", keepExact},
	decimalIDs: {"id", "the decimals of %s such as %s were left out", keepExact},
	groupedIDs: {"id", "the marks in %s such as %s were kept; if they stand between thousands, these are other contacts than those without them", ""},
	unmendedIDs: {"id", "the decimals or blanks of %s such as %s were kept, unless the contact has that number without decimals",
		"to leave them out, map the id with CAST(CAST(… AS INT) AS TEXT) or trim(…)"},
	integerKeys:  {"key", "the spelling of %s such as %s became that of a plain integer", keepExact},
	paddedKeys:   {"key", "the leading zeros of %s such as %s were kept, so no INT finds these rows", "to join them, map the key with CAST(… AS INT)"},
	unmendedKeys: {"key", "the decimals or blanks of %s such as %s were kept, so no INT finds these rows", "to join them, map the key with CAST(… AS INT)"},
}

type repairCounts [len(repairNotes)]repairCount

type repairCount struct {
	n       uint64
	example string
}

func (t *repairCount) add(cell []byte) {
	t.n++
	if t.example == "" {
		t.example = scalar.Quote(string(cell))
	}
}

func (t *repairCounts) add(more repairCounts) {
	for i := range t {
		t[i] = repairCount{t[i].n + more[i].n, cmp.Or(t[i].example, more[i].example)}
	}
}

func (t *repairCounts) notices() (out []tabular.Notice) {
	for i, note := range repairNotes {
		if t[i].n == 0 {
			continue
		}
		n := tabular.Notice{Text: fmt.Sprintf(note.says, phrase.Counted(t[i].n, note.noun), t[i].example), Advice: note.advice}
		if note.advice == keepExact {
			n.Choices = []tabular.Choice{{Name: "ids", Value: "exact"}}
		}
		out = append(out, n)
	}
	return out
}
