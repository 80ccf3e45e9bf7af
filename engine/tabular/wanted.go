package tabular

import (
	"slices"
	"strings"
	"unicode"

	"github.com/musterdb/muster/query/diag"
)

// wanted is the set of columns that the caller uses: Options.Only by normalised name, or all but Options.Except. Nil means all.
type wanted struct {
	names    []string
	first    bool // the first column stands in unless isListed says so of one
	isListed func(column string) bool
	except   []string // if it is not nil, all others are read
}

func (o *Options) wanted() *wanted {
	if o.Only == nil && len(o.Except) > 0 {
		holdsJSON := func(name string) bool {
			return slices.ContainsFunc(o.Dialect.JSON, func(column string) bool { return strings.EqualFold(column, name) })
		}
		return &wanted{except: slices.DeleteFunc(slices.Clone(o.Except), holdsJSON)}
	}
	if o.Only == nil {
		return nil
	}
	w := &wanted{first: o.OnlyAndFirst}
	if w.first && len(o.Only) > 0 {
		listed, ignoreCase := o.Only[0], o.AnyCapitals
		w.isListed = func(column string) bool {
			return column == listed || ignoreCase && strings.EqualFold(column, listed)
		}
	}
	for _, name := range slices.Concat(o.Only, o.Dialect.JSON) {
		w.names = append(w.names, normalisedName(name))
	}
	return w
}

// listed returns the columns that the options name.
func (o *Options) listed() []string { return slices.Concat(o.Keys, o.Only, o.Except) }

// namedKeys gives the keys of JSON that a statement names their columns, even if no row has had them.
type namedKeys struct {
	all, optional []string
	allMayLack    bool
}

func (o *Options) namedKeys() namedKeys { return namedKeys{o.Keys, o.OptionalKeys, o.KeysMayLack} }

// toAdd returns the keys for which the first batch still needs a column, and nothing for a later one. Before the end of the input
// these are all that it lacks, because further rows may have them.
func (k *namedKeys) toAdd(b *Batch, isLast bool) (lacking []string) {
	for _, name := range k.all {
		_, has := b.names[name]
		if !has && !slices.Contains(lacking, name) && (!isLast || k.mayLack(name, b)) {
			lacking = append(lacking, name)
		}
	}
	k.all = nil
	return lacking
}

func (k *namedKeys) mayLack(name string, b *Batch) bool {
	if k.allMayLack {
		return true
	}
	if !slices.Contains(k.optional, name) {
		return false
	}
	var unread []string
	for i := range b.Columns {
		if !slices.Contains(k.all, b.Columns[i].Name) {
			unread = append(unread, b.Columns[i].Name)
		}
	}
	_, isMisspelt := diag.Suggest(name, unread)
	return !isMisspelt
}

// normalisedName normalises a name for matching: lower case, without underscores, hyphens or white space.
func normalisedName(name string) string {
	return strings.Map(func(r rune) rune {
		if r == '_' || r == '-' || unicode.IsSpace(r) {
			return -1
		}
		return unicode.ToLower(r)
	}, name)
}

// see observes the name of a column that every row has.
func (w *wanted) see(column string) {
	if w != nil && w.isListed != nil && w.isListed(column) {
		w.first = false
	}
}

// has says whether the column of a name and an index may be read, or what it holds under dotted names.
func (w *wanted) has(column string, index int) bool {
	if w == nil || w.first && index == 0 {
		return true
	}
	if w.except != nil {
		return !slices.Contains(w.except, column)
	}
	column = normalisedName(column)
	return slices.ContainsFunc(w.names, func(name string) bool { return name == column || strings.HasPrefix(name, column+".") })
}

// among says whether every wanted name matches a field. Only then is an undecodable column name certain to be unwanted.
func (w *wanted) among(fields []field) bool {
	return w != nil && w.except == nil && !slices.ContainsFunc(w.names, func(name string) bool {
		return !slices.ContainsFunc(fields, func(f field) bool {
			column := normalisedName(string(f.text))
			return name == column || strings.HasPrefix(name, column+".")
		})
	})
}

// onlyASCII says whether all wanted names are ASCII. A name that is invalid UTF-8 is then unwanted, whatever its encoding.
func (w *wanted) onlyASCII() bool {
	notASCII := func(name string) bool {
		return strings.ContainsFunc(name, func(r rune) bool { return r > unicode.MaxASCII })
	}
	return w != nil && w.except == nil && !w.first && !slices.ContainsFunc(w.names, notASCII)
}

// unread returns for each column of a batch whether nobody reads it.
func (w *wanted) unread(b *Batch) []bool {
	for i := range b.Columns {
		w.see(b.Columns[i].Name)
	}
	out := make([]bool, len(b.Columns))
	for i := range out {
		out[i] = !w.has(b.Columns[i].Name, i)
	}
	return out
}
