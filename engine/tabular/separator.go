package tabular

import (
	"bufio"
	"bytes"
	"io"
	"slices"
	"strings"

	"golang.org/x/text/transform"
)

// Spreadsheets save text in a few ways that say themselves what they are: this file reads the signs.

// asUTF8 returns a text stream in UTF-8 without its byte-order mark. The mark overrides the declared encoding. Columnar files have no
// encoding.
func asUTF8(r *bufio.Reader, d *Dialect) *bufio.Reader {
	head, _ := r.Peek(3) // what fails here fails again where the stream is read
	switch {
	case beginsFile(head):
		_, _ = r.Discard(len(head))
	case bytes.HasPrefix(head, []byte("\xff\xfe")) && !bytes.Equal(head, []byte("\xff\xfe\xff")), bytes.HasPrefix(head, []byte("\xfe\xff")):
		isBigEndian := head[0] == 0xfe
		_, _ = r.Discard(2)
		return bufio.NewReaderSize(transform.NewReader(r, utf16Decoder{isBigEndian: isBigEndian}), bufferBytes)
	case d.charset == nil || columnar(r):
	case strings.HasPrefix(d.encoding, "utf-16"):
		return bufio.NewReaderSize(transform.NewReader(r, utf16Decoder{isBigEndian: d.encoding == "utf-16be"}), bufferBytes)
	default:
		return bufio.NewReaderSize(newDecoder(r, d.charset), bufferBytes)
	}
	return r
}

var errNoText = advise(&Problem{
	Says: "the file is no text in UTF-8: there are bytes of 0 in its first line",
	Do:   "save or export it as CSV in UTF-8; if it is UTF-16 without a byte-order mark, say encoding = 'utf-16le'; if it has another format, give its name that ending",
}, "", Choice{"encoding", "utf-16le"})

// columnar says whether the stream has a binary format, to which no character encoding applies.
func columnar(r *bufio.Reader) bool {
	head, _ := r.Peek(8)
	switch sniff(head, Auto) {
	case Parquet, Arrow, ArrowFile, Workbook:
		return true
	}
	return false
}

// holdsObjects says whether a text begins with an object of JSON, or an array of them: no table does, whatever its name is.
func holdsObjects(r *bufio.Reader) bool {
	head, _ := r.Peek(layoutBytes)
	text := bytes.TrimLeft(head, " \t\r\n")
	if rest, ok := bytes.CutPrefix(text, []byte{'['}); ok {
		text = bytes.TrimLeft(rest, " \t\r\n")
	}
	text, ok := bytes.CutPrefix(text, []byte{'{'})
	text = bytes.TrimLeft(text, " \t\r\n")
	if !ok || len(text) == 0 || text[0] != '"' {
		return false
	}
	end := bytes.IndexByte(text[1:], '"')
	return end >= 0 && bytes.HasPrefix(bytes.TrimLeft(text[end+2:], " \t\r\n"), []byte{':'})
}

// isBinary says whether the first line has a NUL byte. Such a file would otherwise get misleading advice on encodings or
// headers.
func isBinary(r *bufio.Reader) bool {
	head, _ := r.Peek(layoutBytes)
	line, _, _ := bytes.Cut(head, []byte{'\n'})
	return bytes.IndexByte(line, 0) >= 0
}

// isText says whether the beginning of a stream has no control characters but those that lay out a text.
func isText(r *bufio.Reader) bool {
	head, _ := r.Peek(1 << 10)
	return !slices.ContainsFunc(head, func(c byte) bool { return c < '\t' })
}

// withLineFeeds converts CR line endings, as classic Mac OS wrote them, to LF. Other streams are returned unchanged.
func withLineFeeds(r *bufio.Reader) *bufio.Reader {
	head, _ := r.Peek(layoutBytes)
	if !endsLinesWithReturns(head) {
		return r
	}
	return bufio.NewReaderSize(returns{r}, bufferBytes)
}

// endsLinesWithReturns looks at the beginning of a text. Spreadsheets write line feeds within the cells of such a file too.
func endsLinesWithReturns(head []byte) bool {
	head = bytes.TrimSuffix(head, []byte{'\r'}) // a line feed may follow
	if bytes.IndexByte(head, '\n') < 0 {
		return bytes.IndexByte(head, '\r') >= 0
	}
	quoted, found := false, false
	for _, c := range head {
		switch {
		case c == '"':
			quoted = !quoted
		case c == '\n' && !quoted:
			return false
		case c == '\r' && !quoted:
			found = true
		}
	}
	return found
}

type returns struct{ r io.Reader }

func (c returns) Read(p []byte) (int, error) {
	n, err := c.r.Read(p)
	for i := range p[:n] {
		if p[i] == '\r' {
			p[i] = '\n'
		}
	}
	return n, err
}
