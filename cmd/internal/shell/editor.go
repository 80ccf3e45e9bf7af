package shell

import (
	"errors"
	"fmt"
	"io"
	"regexp"
	"strings"
	"unicode"

	"github.com/reeflective/readline"

	"github.com/musterdb/muster/cmd/internal/render"
)

// Editor reads statements from a terminal. It is the one seam to the library that does.
type Editor interface {
	// ReadStatement reads a text that is whole: statements, or a command. It returns ErrInterrupt after
	// Ctrl-C, which dropped what was typed, and io.EOF after Ctrl-D.
	ReadStatement() (string, error)
	// AddHistory adds statements to what can be called back. ReadStatement adds what was typed.
	AddHistory(text string)
	// Printf prints a line above what is being typed.
	Printf(format string, args ...any)
	// Close gives the terminal back.
	Close() error
}

// ErrInterrupt is Ctrl-C at the prompt.
var ErrInterrupt = errors.New("interrupt")

// lineEditor is the editor of a terminal.
type lineEditor struct {
	shell *Shell
	lines *readline.Shell
	aside map[string]string // the tall texts, by the lines that stand for them
	// The size of the window at the last redraw. Each key measures every entry of the history, which must not ask the terminal.
	width, height int
}

// options of the library, as in an inputrc. A user's own ~/.inputrc is read too.
var editorOptions = map[string]any{
	"completion-ignore-case":    true,
	"enable-bracketed-paste":    true,
	"echo-control-characters":   true,
	"comment-begin":             "--",
	"bell-style":                "none",
	"completion-list-separator": " ",
	"history-autosuggest":       true,
	"keyseq-timeout":            50,
	// Otherwise the letters of Latin-1, such as ö, are taken for keys that were pressed with Alt.
	"convert-meta": false,
	// The library asks the terminal where the cursor is before each key, and loses keys that come together
	// with the answer. It need not ask if there is always room below the line: see reserve.
	"cursor-position-probe": false,
	// The first Tab puts in what all candidates begin with and shows them, the next ones go through them.
	"menu-complete-display-prefix": true,
}

func newEditor(s *Shell) Editor {
	e := &lineEditor{shell: s, lines: readline.NewShell(), aside: map[string]string{}}
	e.width, e.height = s.window()
	for name, value := range editorOptions {
		_ = e.lines.Config.Set(name, value)
	}
	for _, keys := range []string{"emacs", "vi-insert"} {
		_ = e.lines.Config.Bind(keys, "\t", "menu-complete", false)
	}
	if !s.style.Colour {
		_ = e.lines.Config.Set("history-autosuggest", false)
		_ = e.lines.Config.Set("completion-selection-style", "")
	}
	e.lines.Prompt.Primary(func() string { return e.reserve() + s.prompt() })
	e.lines.Prompt.Secondary(s.continuation)
	e.lines.AcceptMultiline = func(line []rune) bool {
		_, hasStandIn := e.expanded(string(line))
		return hasStandIn || whole(string(line), s.session.Dialect)
	}
	e.lines.SyntaxHighlighter = e.draw
	e.lines.Completer = e.complete
	e.lines.PasteTransformer = e.paste
	e.lines.History.Add("history", &source{history: s.history, editor: e})
	e.keepTypeAhead()
	e.insertWholeCharacters()
	return e
}

// insertWholeCharacters inserts text outside ASCII as it was typed. The library would quote Latin-1, and drop combining marks.
func (e *lineEditor) insertWholeCharacters() {
	insert := e.lines.Keymap.Commands()["self-insert"]
	e.lines.Keymap.Register(map[string]func(){"self-insert": func() {
		character := e.lines.Keys.Caller()
		if last := character[len(character)-1]; last <= unicode.MaxASCII || unicode.IsControl(last) {
			insert()
			return
		}
		e.lines.History.SkipSave()
		e.lines.Cursor().InsertAt(character...)
	}})
}

// keepTypeAhead makes Ctrl-C work when further keys have already been read. The library's own command then swallows the next key,
// and keeps the text that should have been dropped.
func (e *lineEditor) keepTypeAhead() {
	abort := e.lines.Keymap.Commands()["abort"]
	statement := e.lines.Line()
	e.lines.Keymap.Register(map[string]func(){"abort": func() {
		// A search or a completion has a buffer of its own, and ending it reads no key.
		if e.lines.Keys.Empty() || e.lines.Line() != statement {
			abort()
			return
		}
		e.lines.Display.AcceptLine()
		e.lines.History.Accept(false, false, readline.ErrInterrupt)
	}})
}

// draw colours the text, and decides on the marks before its lines, which the library draws next. It puts them on
// consecutive rows of the screen, so below a line that wraps they would overwrite the text. Such a text gets none.
func (e *lineEditor) draw(line []rune) string {
	e.width, e.height = e.shell.window()
	text, marks := string(line), e.shell.style.Colour
	for l := range strings.Lines(text[:strings.LastIndex(text, "\n")+1]) {
		marks = marks && e.wraps(l) == 0
	}
	_ = e.lines.Config.Set("multiline-column", marks)
	return highlight(e.shell.style, text)
}

// wraps returns how many rows of the screen a line takes beyond its first.
func (e *lineEditor) wraps(line string) int {
	return (render.Width(e.shell.place()) + 2 + render.Width(strings.ReplaceAll(line, "\t", "     "))) / max(1, e.width)
}

// reserve returns what makes room on the screen for the lines of the text and one more, without moving the
// cursor in the end: vertical tabs scroll at the bottom of the screen, as line feeds do, but the library takes
// them for characters without width. The library moves the cursor below the text and back again, which
// ends elsewhere if there is nothing below.
func (e *lineEditor) reserve() string {
	e.width, e.height = e.shell.window()
	text := string(*e.lines.Line())
	if suggested := string(e.lines.History.Suggest(e.lines.Line())); strings.HasPrefix(suggested, text) {
		text = suggested
	}
	rows := 1
	for line := range strings.Lines(text) {
		rows += e.wraps(line)
		if strings.HasSuffix(line, "\n") {
			rows++
		}
	}
	rows = min(rows, e.height-1)
	return strings.Repeat("\v", rows) + fmt.Sprintf("\x1b[%dA", rows)
}

// prompt names the base.
func (s *Shell) prompt() string { return s.style.Paint(render.Bold, s.place()) + "> " }

// place is the base, or the program if there is none.
func (s *Shell) place() string {
	if s.session.Base == "" {
		return "muster"
	}
	return s.style.Harmless(s.session.Base, 30)
}

// continuation stands before the last line of a statement, as wide as the prompt before the first.
func (s *Shell) continuation() string {
	return s.style.Paint(render.Dim, strings.Repeat(" ", render.Width(s.place())-1)+"-> ")
}

// ReadStatement reads a text that is whole.
func (e *lineEditor) ReadStatement() (string, error) {
	text, err := e.lines.Readline()
	// The library keeps the text until after the next prompt, where reserve would make room for it and scroll the answer away.
	e.lines.Line().Set()
	text = e.settled(text, err != nil)
	switch {
	case errors.Is(err, readline.ErrInterrupt):
		return "", ErrInterrupt
	case errors.Is(err, io.EOF):
		return "", io.EOF
	}
	e.AddHistory(text)
	return text, err
}

// AddHistory adds each statement of a text.
func (e *lineEditor) AddHistory(text string) {
	for it := range items(text) {
		entry := it.text
		if !it.command {
			entry += ";"
		}
		_ = e.shell.history.add(entry)
	}
}

// Printf prints a line above what is being typed.
func (e *lineEditor) Printf(format string, args ...any) {
	_, _ = e.lines.PrintTransientf(format, args...)
}

// Close has nothing to give back: the library holds the terminal only while it reads.
func (e *lineEditor) Close() error { return nil }

// source shows the history to the library. While one searches it shows only the latest entries that match and
// fit the window, because the library lists them all.
type source struct {
	*history
	editor *lineEditor
	text   string         // searched for when found was made
	found  map[int]bool   // by place; nil: not made
	wanted *regexp.Regexp // text as a pattern; nil outside a search
}

// Write does nothing: ReadStatement adds what was typed, with what a line may stand for.
func (s *source) Write(string) (int, error) { return len(s.entries), nil }

// GetLine returns an entry, the oldest first.
func (s *source) GetLine(i int) (string, error) {
	if i < 0 || i >= len(s.entries) || !s.shown(i) {
		return "", errors.New("there is no such entry")
	}
	return s.editor.recall(i, s.entries[i], s.wanted), nil
}

// searching is the library's name of the mode in which the history is searched.
const searching = "isearch"

// shown says whether an entry is among those that are shown now.
func (s *source) shown(i int) bool {
	lines := s.editor.lines
	if string(lines.Keymap.Local()) != searching {
		s.found, s.wanted = nil, nil
		return true
	}
	if text := string(*lines.Line()); s.found == nil || text != s.text {
		_, height := s.editor.shell.window()
		s.text, s.found = text, s.latest(text, max(5, height/2))
		s.wanted = searchPattern(text)
	}
	return s.found[i]
}

// Len returns how many entries there are.
func (s *source) Len() int { return len(s.entries) }

// Dump returns all entries.
func (s *source) Dump() any { return s.entries }

// room returns how many candidates are shown: each may take a line, and the library draws nothing sensible if
// the text and the list together are taller than the window.
func (e *lineEditor) room(text string) int {
	const around, least = 8, 5
	_, height := e.shell.window()
	return max(least, height-around-strings.Count(text, "\n"))
}

// complete offers what can stand at the cursor.
func (e *lineEditor) complete(line []rune, cursor int) readline.Completions {
	text, at := string(line), len(string(line[:cursor]))
	found := e.shell.complete(text, at)
	prefix, values := fitted(text, at, found)
	list := make([]readline.Completion, 0, len(values))
	most := e.room(text)
	for i, c := range found.candidates {
		if values[i] != "" && len(list) < most {
			list = append(list, readline.Completion{
				Value: values[i], Display: c.text, Description: e.shell.style.Harmless(c.detail, 60), Tag: c.kind,
			})
		}
	}
	out := readline.CompleteRaw(list).NoSort()
	out.PREFIX = prefix
	return out
}
