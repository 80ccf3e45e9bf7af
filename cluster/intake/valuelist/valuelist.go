// Package valuelist detects suspect input for a static segment or a list: an error page left by a failed download, or a first
// value mistaken for a header. It reads no rows itself.
package valuelist

import (
	"bufio"
	"bytes"
	"errors"
	"io"
	"regexp"
	"slices"
	"strings"

	"github.com/klauspost/compress/gzip"
	"github.com/klauspost/compress/zstd"

	"github.com/musterdb/muster/engine/scalar"
	"github.com/musterdb/muster/engine/tabular"
)

const (
	headBytes     = 4096      // how far to search for the first non-blank byte
	telling       = 16        // enough bytes to recognise a web page
	packedBytes   = 192 << 10 // hold the first block of zstd
	maxZstdWindow = 8 << 20   // no page needs more
)

var page = regexp.MustCompile(`(?i)^<(!doctype|!--|\?xml|(html|head|body|title|meta|link|script|style|div|span|center|pre|h[1-6]|p|a|b|br|table|error)[\s>/])`)

// failedDownload returns the error for content that looks like a failed download.
func failedDownload(what string) error {
	return &tabular.Problem{Says: "it is " + what + ", as a download that failed leaves it; nothing was made or replaced", Do: "fetch the rows once more, and see that the login holds"}
}

// CheckStart refuses a web page, also one that is compressed. It returns a reader of all of in.
func CheckStart(in io.Reader) (io.Reader, error) {
	raw := bufio.NewReaderSize(in, packedBytes)
	magic, err := raw.Peek(2)
	if err != nil && !errors.Is(err, io.EOF) {
		return nil, err
	}
	head, err := plainHead(raw, string(magic))
	if err == nil && page.Match(head) {
		err = failedDownload("a web page")
	}
	return raw, err
}

const magicGzip, magicZstd = "\x1f\x8b", "\x28\xb5"

// plainHead peeks at the first non-blank bytes, decompressing if necessary. It consumes nothing from raw.
func plainHead(raw *bufio.Reader, magic string) ([]byte, error) {
	if magic != magicGzip && magic != magicZstd {
		return firstText(raw)
	}
	packed, err := raw.Peek(packedBytes)
	if err != nil && !errors.Is(err, io.EOF) {
		return nil, err
	}
	var head []byte
	if plain, err := unpack(bytes.NewReader(packed), magic); err == nil { // damage is told by the reader of the rows
		head, _ = firstText(bufio.NewReaderSize(plain, headBytes))
	}
	return head, nil
}

// firstText peeks past leading blanks, blocking for no more input than it needs to classify the content.
func firstText(r *bufio.Reader) ([]byte, error) {
	for n := 4; ; n += telling {
		head, err := r.Peek(min(n, headBytes))
		head = bytes.TrimLeft(head, " \t\r\n\ufeff")
		if err != nil && !errors.Is(err, io.EOF) {
			return head, err
		}
		told := len(head) > 0 && (head[0] != '<' || len(head) >= telling)
		if told || err != nil || n >= headBytes {
			return head, nil
		}
	}
}

// unpack starts no goroutine, so its reader need not be closed.
func unpack(in io.Reader, magic string) (io.Reader, error) {
	if magic == magicGzip {
		return gzip.NewReader(in)
	}
	return zstd.NewReader(in, zstd.WithDecoderConcurrency(1), zstd.WithDecoderMaxMemory(maxZstdWindow), zstd.WithDecoderMaxWindow(maxZstdWindow))
}

// CheckRows refuses one row that is the error of a web service, such as {"error": "Unauthorized"}. It is for rows in which no
// column has the name that is looked for.
func CheckRows(b *tabular.Batch) error {
	if b.First != 1 || b.Source != 1 {
		return nil
	}
	for i := range b.Columns {
		c := &b.Columns[i]
		key, _, _ := strings.Cut(strings.ToLower(c.Name), ".")
		if c.Kinds != nil && slices.Contains([]string{"error", "errors", "message", "detail"}, key) {
			return failedDownload("an error in JSON")
		}
	}
	return nil
}

// FromHeader says whether a reader has taken the names of its columns from the first line of a table.
func FromHeader(r *tabular.Reader, b *tabular.Batch, opt tabular.Options) bool {
	if b == nil {
		return r.OnlyHeader()
	}
	return opt.Dialect.Header == tabular.HeaderFirst && len(b.Columns) > 0 && b.Columns[0].Untyped && b.Columns[0].Kinds == nil
}

// CheckHeader refuses the first line of a list's file if that was taken for a header, but looks like the lines below it. name is its
// first cell. b has the first rows, and is nil if there are none.
func CheckHeader(name string, b *tabular.Batch, opt tabular.Options) error {
	// A word alone may also be what a failed download says. That must be refused as a file without rows, and not offered as a value.
	isLoneWord := b == nil && (shapeOf(name) == lowerCase || shapeOf(name) == mixedCase)
	if opt.Dialect.SaysHeader() || name == "id" || isLoneWord || b != nil && shapeOf(name) != notAWord && hasName(b) {
		return nil
	}
	return &tabular.Problem{
		Says: scalar.Quote(name) + " in its first line may be a value or the name of the column; nothing was made or replaced",
		Do:   "give the option header: false if it is a value, and true if it is a name",
	}
}

// hasName says whether some column has cells, and is headed by a word of a shape that none of them has.
func hasName(b *tabular.Batch) bool {
	return slices.ContainsFunc(b.Columns, func(column tabular.Column) bool {
		header, hasCells := shapeOf(column.Name), false
		for i := range b.Rows {
			if column.Null(i) {
				continue
			}
			hasCells = true
			if shapeOf(string(column.Texts.At(i))) == header {
				return false
			}
		}
		return hasCells && header != notAWord
	})
}

type shape uint8

const (
	notAWord shape = iota // such as a number, a domain or an address
	lowerCase
	upperCase
	mixedCase
)

func shapeOf(text string) shape {
	switch {
	case text == "" || strings.ContainsAny(text, "0123456789.@"):
		return notAWord
	case text == strings.ToLower(text):
		return lowerCase
	case text == strings.ToUpper(text):
		return upperCase
	}
	return mixedCase
}
