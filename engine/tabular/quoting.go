package tabular

import (
	"bytes"
	"fmt"
	"io"
	"slices"
	"unicode"
	"unicode/utf8"

	"github.com/musterdb/muster/engine/tabular/rowtext"
)

// Empty says what "" in a CSV is.
type Empty uint8

// What two quotes with nothing between them are.
const (
	EmptyByFile Empty = iota // the empty text in a file that is written as Muster writes, else null
	EmptyText
	EmptyNull
)

// quoting tracks whether a CSV's quotes carry meaning. Muster quotes only where necessary, so its quotes mark a literal text: ""
// is not null, and "'7" keeps its apostrophe. In a file with any unnecessary quotes, they mean nothing.
type quoting struct {
	needless bool // some field has them without need
	foreign  bool // the beginning of the file is not as Muster writes it
	ofSheets bool // it has a byte-order mark or ends lines with CR LF, as files for spreadsheets do

	// again rereads the file, or the beginning of a stream, to look for needless quotes before their meaning matters. It
	// is nil once that is done.
	again func() (*Reader, error)
	empty occurrences // cells of "" whose meaning was told by the file and may be another
}

// newQuoting looks at the beginning of a CSV.
func newQuoting(head []byte, l layout, opt Options) quoting {
	line, _, _ := bytes.Cut(head, []byte{'\n'})
	returns := bytes.HasSuffix(line, []byte{'\r'})
	q := quoting{foreign: returns != opt.marked || l.lines > 0 || opt.Dialect.Header == HeaderNone, ofSheets: returns || opt.marked}
	if opt.looking {
		return q
	}
	file, size := opt.file, opt.Size
	opt.looking = true
	opt.Unhashed = true
	opt.Format = CSV
	opt.Dialect.JSON = nil
	if file == nil {
		if bytes.IndexByte(head, l.quote) < 0 {
			return q
		}
		// The head is decoded already, and lacks the lines above a header that was given by its number.
		file, size = bytes.NewReader(bytes.Clone(head)), int64(len(head))
		opt.Dialect.charset = nil
		opt.Dialect.headerLine = 0
	}
	q.again = func() (*Reader, error) { return NewReader(io.NewSectionReader(file, 0, size), opt) }
	return q
}

// allCapitals says whether every name begins with a capital, as those of Shopify do, which writes "" for no value and is like Muster
// in all else. A table of Muster's has id or contact.
func allCapitals(names []string) bool {
	return !slices.ContainsFunc(names, func(name string) bool {
		first, _ := utf8.DecodeRuneInString(name)
		return name != "" && !unicode.IsUpper(first)
	})
}

// quotesMatter says whether the file has no quotes that it does not need.
func (c *csvReader) quotesMatter() bool {
	if again := c.again; again != nil && !c.needless {
		c.again, c.needless = nil, findsNeedless(again)
	}
	return !c.needless
}

// findsNeedless scans a file for unnecessary quotes. It ignores errors, which the main reader will meet too.
func findsNeedless(open func() (*Reader, error)) bool {
	r, err := open()
	if err != nil {
		return false
	}
	defer func() { _ = r.Close() }()
	c, ok := r.src.(*csvReader)
	for ok && !c.needless && err == nil {
		_, err = r.Next()
	}
	return ok && c.needless
}

// watchQuotes looks for needless quotes in the row that was read. It fails if they come too late, which they can only in a stream.
func (c *csvReader) watchQuotes(line int64) error {
	lead := firstNonEmpty(c.fields)
	for i, f := range c.fields {
		if !f.quoted || rowtext.MayQuote(f.text) || i == lead && c.names != nil && c.misleads(f.text) {
			continue
		}
		c.needless = true
		if c.empty.n > 0 && !c.foreign {
			return advise(&Problem{
				fmt.Sprintf(`line %d has quotes that it does not need, so "" may stand for no value, but from line %d on it was read as the empty text`, line, c.empty.first),
				"say which it is: empty = 'null' or empty = 'text'",
			}, "", Choice{"empty", "null"}, Choice{"empty", "text"})
		}
		c.empty = occurrences{} // there is no doubt any more
		break
	}
	return nil
}

// emptyIsText says what "" is.
func (c *csvReader) emptyIsText() bool {
	if c.dialect.Empty != EmptyByFile {
		return c.dialect.Empty == EmptyText
	}
	return !c.foreign && c.quotesMatter()
}

// emptyIsNull says whether "" is known to be null, without a word in the answer.
func (c *csvReader) emptyIsNull() bool {
	return c.dialect.Empty == EmptyNull || c.dialect.Empty == EmptyByFile && c.needless
}

// countEmpty counts a cell of "" if the answer is to tell of it.
func (c *csvReader) countEmpty(line int64) {
	if c.dialect.Empty == EmptyByFile && !c.needless && (c.foreign || c.quotesMatter()) {
		c.empty.add(line)
	}
}
