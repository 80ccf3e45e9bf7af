package tabular

import (
	"bufio"
	"bytes"
	"fmt"
	"slices"
	"strings"

	"github.com/musterdb/muster/query/phrase"
	"github.com/musterdb/muster/storage/schema"
)

// The options that answer a question about the lines or quotes of a CSV are stored with its table. They hold only for files with the same
// header, since another export may be written differently.

// fileAnswers has these answers for one file.
type fileAnswers struct {
	stored   schema.Form // see Options.Remembered
	given    []string    // the lines of Batch.Answered
	recalled []Choice    // the quoting options that the file was read with, although the load lacks them
}

// settle returns the value of an option, and records it. Without one it returns that of an earlier file with the header, or "".
func (a *fileAnswers) settle(option, header, value string) string {
	name := answerName(option, header)
	if value == "" {
		return a.stored.Answer(name)
	}
	if line := name + "=" + value; a.stored.Answer(name) != value && !slices.Contains(a.given, line) {
		a.given = append(a.given, line)
	}
	return value
}

// quotingOptions returns the options that say how fields are quoted. Those that are not set have no value.
func (d *Dialect) quotingOptions() [4]Choice {
	return [...]Choice{
		{"quote", strings.Trim(string(d.quote), "\x00")},
		{"escapes", [...]string{backslashEscapes: "true", backslashLiteral: "false", backslashBeforeQuotes: "quotes"}[d.backslash]},
		{"multiline", [...]string{MultilineAlways: "true", MultilineNever: "false"}[d.Multiline]},
		{"empty", [...]string{EmptyText: "text", EmptyNull: "null"}[d.Empty]},
	}
}

// settleQuoting completes the quoting options by those of earlier files. It knows the header by its line as that is written, since these
// options decide how the line is split.
func (a *fileAnswers) settleQuoting(r *bufio.Reader, opt *Options) {
	options := opt.Dialect.quotingOptions()
	matters := func(o Choice) bool { return o.Value != "" || strings.Contains(opt.Remembered, o.Name+" ") }
	if opt.looking || opt.Dialect.NullsKnown || !slices.ContainsFunc(options[:], matters) { // such a sender has said how it writes
		return
	}
	l := layoutOf(r, Dialect{Delimiter: opt.Dialect.Delimiter}, opt.named)
	header := fmt.Sprint(l.comma, len(l.top.fields))
	if opt.Dialect.Header == HeaderFirst {
		head, _ := r.Peek(layoutBytes)
		header = string(bytes.TrimSpace(firstLine(head[l.above:])))
	}
	for _, o := range options {
		value := a.settle(o.Name, header, o.Value)
		if o.Name == "quote" && hasDoubleQuotes(l) { // the file itself shows another quote than the earlier ones had
			continue
		}
		if value == o.Value {
			continue
		}
		if err := opt.Dialect.Set(o.Name, value); err == nil { // a client may have stored anything
			a.recalled = append(a.recalled, Choice{o.Name, value})
		}
	}
}

func hasDoubleQuotes(l layout) bool {
	isQuoted := func(r sample) bool { return slices.ContainsFunc(r.fields, func(f field) bool { return f.quoted }) }
	return isQuoted(l.top) || slices.ContainsFunc(l.below, isQuoted)
}

func (a *fileAnswers) notices() (notices []Notice) {
	for _, o := range a.recalled {
		notices = append(notices, Notice{Text: fmt.Sprintf("read with %s = %s, as earlier files with this header were", o.Name, phrase.Text(o.Value))})
	}
	return notices
}

// headerText identifies the header of the file among those of other exports.
func (c *csvReader) headerText() string { return strings.Join(c.header, "\n") }
