package tabular

import (
	"fmt"
	"slices"
	"strings"
	"unicode/utf8"

	"golang.org/x/text/encoding"
	"golang.org/x/text/encoding/htmlindex"

	"github.com/musterdb/muster/engine/scalar"
	"github.com/musterdb/muster/query/calendar"
)

// Dialect holds the user's options for reading a file, which override detection. The zero Dialect overrides nothing.
type Dialect struct {
	Dates      *calendar.Pattern // nil: what the dates show
	Decimal    byte              // '.' or ','; 0: what the numbers show
	Zone       *calendar.Zone    // of times without one; nil: the base's
	Nulls      []string          // texts that stand for a value that is not known, beside the empty one
	Delimiter  byte              // between fields; 0: what the header shows
	Header     Header
	Sets       byte   // between the values of a SET in one cell; 0: what the cells show; sets = 'whole' has one value a cell
	Sheet      string // of a workbook; empty: the first
	Each       string // of JSON: the key of an array, each element of which is a row with what they share
	ExactIDs   bool   // ids are taken as they are written, not as PlainID reads them
	NullsKnown bool   // the sender has said how it writes null, so an answer does not ask whether a text NULL is one
	Empty      Empty
	Multiline  Multiline
	JSON       []string // columns whose cells are JSON objects, of which each key becomes a dotted column
	Format     Format   // of a file whose name does not say it, or says another

	separator  string // see Form
	declared   declared
	columns    []columnOption
	quote      byte              // 0: the double one, unless that is in doubt
	totals     string            // linesAreSkipped, linesAreRows or ""
	subheader  string            // likewise
	charset    encoding.Encoding // nil: UTF-8, or what a byte-order mark says
	encoding   string
	backslash  backslashMode
	headerSet  bool
	headerLine int // the number of the header's line; 0: it is detected
}

// Header says whether a file names its columns.
type Header uint8

// Whether the first line names the columns.
const (
	HeaderFirst Header = iota // it does
	HeaderNone                // it is a row; the columns are column1, column2, …
)

// DialectOptions are the names that Set takes, but for format: a request has its Content-Type for that.
func DialectOptions() []string {
	return []string{
		"dates", "decimal", "timezone", "encoding", "null", "delimiter", "header", "sets", "sheet", "each", "ids", "json", "empty", "multiline", "escapes",
		"quote", optionTotals, optionSubheader, optionShortYears, optionPercent, optionZeros, optionCurrencies, optionTypes,
	}
}

// Set sets one option by the name and the text that COPY … WITH has for it. null, json and the options for one column may be set several times.
func (d *Dialect) Set(name, value string) (err error) {
	if isCellOption(name) || name == optionNull && endOfColumn(value) > 0 {
		return d.setCellOption(name, value)
	}
	switch name {
	case "encoding":
		err = d.setEncoding(value)
	case optionNull:
		d.Nulls = append(d.Nulls, value)
	case "delimiter":
		d.Delimiter, err = separatorByte("delimiter", value)
	case "header":
		err = d.setHeader(value)
	case "sheet":
		d.Sheet = value
	case "each":
		d.Each = value
	case "ids":
		d.ExactIDs = value == "exact"
		if !d.ExactIDs && value != "plain" {
			return fmt.Errorf("ids are 'plain' or 'exact', not %q", value)
		}
	case "json":
		d.JSON = append(d.JSON, value)
	case "empty":
		d.Empty = map[string]Empty{"text": EmptyText, "null": EmptyNull}[strings.ToLower(value)]
		if d.Empty == EmptyByFile {
			return fmt.Errorf(`empty says what "" is, 'null' or 'text', not %q`, value)
		}
	case "multiline":
		err = d.setMultiline(value)
	case "escapes":
		err = d.setEscapes(value)
	case "quote":
		if value != `"` && value != "'" {
			return fmt.Errorf(`the quote is '"' or '''', not %q`, value)
		}
		d.quote = value[0]
	case optionTotals:
		d.totals, err = oneOf(name, value, linesAreSkipped, linesAreRows)
	case optionSubheader:
		d.subheader, err = oneOf(name, value, linesAreSkipped, linesAreRows)
	case "format":
		err = d.setFormat(value)
	default:
		return fmt.Errorf("there is no option %q; a file's options are %s", name, strings.Join(DialectOptions(), ", "))
	}
	return err
}

func (d *Dialect) setMultiline(value string) error {
	allowed, err := scalar.ParseBool(value)
	if err != nil {
		return fmt.Errorf("multiline is true or false, not %q", value)
	}
	d.Multiline = MultilineNever
	if allowed {
		d.Multiline = MultilineAlways
	}
	return nil
}

// setFormat takes the ending that a file of the format has.
func (d *Dialect) setFormat(name string) error {
	ending := "." + strings.ToLower(strings.TrimPrefix(name, "."))
	d.Format = extensions[ending]
	if d.Format == Auto || d.Format == Markdown {
		return fmt.Errorf("the format is 'csv', 'tsv', 'xlsx', 'json', 'ndjson', 'parquet' or 'arrow', not %q", name)
	}
	if d.Delimiter == 0 && Tabbed("file"+ending) {
		d.Delimiter = '\t'
	}
	return nil
}

// separatorByte reads a separator. A tab may be written \t, as nobody can type one.
func separatorByte(what, value string) (byte, error) {
	if value == `\t` || strings.EqualFold(value, "tab") {
		value = "\t"
	}
	if len(value) != 1 || value[0] >= utf8.RuneSelf || strings.Contains("\"\r\n", value) {
		return 0, fmt.Errorf("%s is one character such as ';' or '|', not %q", what, value)
	}
	return value[0], nil
}

// setEncoding takes every name that web pages give an encoding, and those of UTF-8 and UTF-16.
func (d *Dialect) setEncoding(name string) error {
	if strings.EqualFold(strings.TrimSpace(name), macUTF8) {
		d.encoding, d.charset = macUTF8, nil
		return nil
	}
	e, err := htmlindex.Get(strings.TrimSpace(name))
	if err != nil {
		return fmt.Errorf("there is no encoding %q; write one such as 'windows-1252' (Western Europe), 'windows-1250' (Central Europe), 'windows-1251' (Cyrillic), 'shift_jis', 'gbk' or 'utf-16le'", name)
	}
	d.encoding, _ = htmlindex.Name(e)
	if d.encoding != "utf-8" {
		d.charset = e
	}
	return nil
}

// ofTable returns the name of a set option that applies only to delimited text, or "".
func (d *Dialect) ofTable() string {
	switch {
	case d.Delimiter != 0:
		return "delimiter"
	case d.Header == HeaderNone, d.headerLine > 0:
		return "header"
	case d.Format == CSV:
		return "format"
	}
	return ""
}

// SaysHeader says whether the option header was given.
func (d *Dialect) SaysHeader() bool { return d.headerSet }

// HeaderNotice returns the notice that the first line was taken for a header, which is a guess unless the option says so.
func (d *Dialect) HeaderNotice(text string) Notice {
	if d.headerSet {
		return Notice{Text: text}
	}
	return Notice{Text: text, Choices: []Choice{noHeader}}
}

var noHeader = Choice{"header", "false"}

// Encoding returns the name of the encoding that was set, or nothing.
func (d *Dialect) Encoding() string { return d.encoding }

// isNull says whether a text stands for a value that is not known.
func (d *Dialect) isNull(text []byte) bool {
	return slices.ContainsFunc(d.Nulls, func(s string) bool { return s == string(text) })
}
