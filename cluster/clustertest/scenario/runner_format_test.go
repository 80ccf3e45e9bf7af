package scenario

import (
	"errors"
	"fmt"
	"regexp"
	"slices"
	"strings"
	"testing"
)

// The lines that begin an answer.
const (
	answerMark = "----"
	rightMark  = "---- right"
	todayMark  = "---- today"
)

// block is one paragraph of a script.
type block struct {
	line int      // where it begins, from 1
	head []string // its comments, command and input, as written

	command string // empty in a paragraph of comments
	words   []string
	options map[string]string
	input   string

	// expected is what the command must print. In an open block that is today's wrong answer.
	expected string
	isOpen   bool
	right    string
}

func parseScript(text string) ([]*block, error) {
	var blocks []*block
	line := 1
	for paragraph := range strings.SplitSeq(strings.TrimRight(text, "\n"), "\n\n") {
		lines := strings.Split(paragraph, "\n")
		b := &block{line: line, options: map[string]string{}}
		if err := b.parse(lines); err != nil {
			return nil, fmt.Errorf("line %d: %w", line, err)
		}
		blocks = append(blocks, b)
		line += len(lines) + 1
	}
	return blocks, nil
}

// argument matches a word or an option. Double quotes keep blanks in it.
var argument = regexp.MustCompile(`(?:"[^"]*"|\S)+`)

var optionName = regexp.MustCompile(`^[a-z]+=`)

func (b *block) parse(lines []string) error {
	end := slices.IndexFunc(lines, func(line string) bool { return strings.HasPrefix(line, answerMark) })
	if end < 0 {
		end = len(lines)
	}
	b.head = lines[:end]
	first := slices.IndexFunc(b.head, func(line string) bool { return !strings.HasPrefix(line, "#") })
	if first < 0 && end == len(lines) {
		return nil
	}
	if first < 0 || strings.TrimSpace(b.head[first]) == "" {
		return errors.New("the block has no command; separate blocks by exactly one empty line")
	}
	arguments := argument.FindAllString(b.head[first], -1)
	b.command = arguments[0]
	for _, text := range arguments[1:] {
		text = strings.ReplaceAll(text, `"`, "")
		if optionName.MatchString(text) {
			name, value, _ := strings.Cut(text, "=")
			b.options[name] = value
		} else {
			b.words = append(b.words, text)
		}
	}
	b.input = strings.Join(b.head[first+1:], "\n")
	return b.parseAnswers(lines[end:])
}

func (b *block) parseAnswers(lines []string) error {
	today := slices.Index(lines, todayMark)
	switch {
	case len(lines) == 0:
	case lines[0] == answerMark && today < 0:
		b.expected = strings.Join(lines[1:], "\n")
	case lines[0] == rightMark && today > 0:
		b.isOpen = true
		b.right = strings.Join(lines[1:today], "\n")
		b.expected = strings.Join(lines[today+1:], "\n")
	default:
		return fmt.Errorf("an answer follows %q, or two follow %q and then %q", answerMark, rightMark, todayMark)
	}
	return nil
}

// judge returns what is wrong with an answer, or nil.
func (b *block) judge(got string) error {
	switch {
	case b.isOpen && got == b.right:
		return fmt.Errorf("the answer is now right. Keep it alone, under %q. If no other block is open, "+
			"move the script from open/ to its topic, and remove its entry from known-issues.md", answerMark)
	case got == b.expected:
		return nil
	case b.isOpen:
		return fmt.Errorf("got\n%s\nwhich is neither the right answer\n%s\nnor the known fault\n%s", got, b.right, b.expected)
	}
	return fmt.Errorf("got\n%s\nwant\n%s", got, b.expected)
}

func formatScript(blocks []*block) string {
	var paragraphs []string
	for _, b := range blocks {
		lines := slices.Clone(b.head)
		switch {
		case b.isOpen:
			lines = append(lines, rightMark, b.right, todayMark, b.expected)
		case b.expected != "":
			lines = append(lines, answerMark, b.expected)
		}
		paragraphs = append(paragraphs, withoutEmptyLines(strings.Join(lines, "\n")))
	}
	return strings.Join(paragraphs, "\n\n") + "\n"
}

func withoutEmptyLines(text string) string {
	return strings.Join(strings.FieldsFunc(text, func(r rune) bool { return r == '\n' }), "\n")
}

func TestScriptVerdicts(t *testing.T) {
	const open = "# why\nsql\nCOUNT\n---- right\n1\n---- today\n2\n"
	for _, c := range []struct{ script, got, verdict string }{
		{open, "2", "<nil>"},
		{open, "1", "move the script"},
		{open, "3", "neither"},
		{"sql\n---- right\n1\n---- today\n1\n", "1", "move the script"},
		{"sql\n----\n1\n", "1", "<nil>"},
		{"sql\n----\n1\n", "", "want"},
		{"sql\n", "error: no", "want"},
	} {
		blocks, err := parseScript(c.script)
		if err != nil {
			t.Fatal(err)
		}
		if verdict := fmt.Sprint(blocks[0].judge(c.got)); !strings.Contains(verdict, c.verdict) {
			t.Errorf("%q that answers %q: got %q, want %q", c.script, c.got, verdict, c.verdict)
		}
		if written := formatScript(blocks); written != c.script {
			t.Errorf("%q is rewritten as %q", c.script, written)
		}
	}
	for _, malformed := range []string{"----\n1", "sql\n---- right\n1", "sql\n---- today\n1", "sql\n----\n---- today", "sql\n\n\nsql"} {
		if _, err := parseScript(malformed); err == nil {
			t.Errorf("%q is accepted", malformed)
		}
	}
}
