package shell

import (
	"fmt"
	"regexp"
	"strings"

	"github.com/musterdb/muster/cmd/internal/render"
)

// The library draws nothing sensible that does not fit the window. So a tall text, pasted or recalled, is kept aside, and one line
// stands for it.

// maxShown is how many bytes of a text are shown.
const maxShown = 8 << 10

// editCommand opens the editor. After a stand-in, it does so with the text that is kept aside.
const editCommand = `\e`

// isTall says whether a text takes more than half the window.
func (e *lineEditor) isTall(text string) bool {
	if len(text) > maxShown {
		return true
	}
	if e.width == 0 { // the terminal does not tell its size
		return false
	}
	// Most entries of the history are too short to need measuring.
	if len(text) < e.width/2 && !strings.Contains(text, "\n") {
		return false
	}
	rows := 0
	for line := range strings.Lines(strings.TrimRight(text, "\n")) {
		rows += 1 + e.wraps(line)
	}
	return rows > max(1, e.height/2)
}

func countedLines(text string) string {
	return render.Counted(int64(strings.Count(strings.TrimRight(text, "\n"), "\n")+1), "line")
}

// paste takes a paste.
func (e *lineEditor) paste(text string) string {
	if !e.isTall(text) {
		return text
	}
	n := 0
	for range items(text) {
		n++
	}
	standIn := fmt.Sprintf(`\pasted %s, %s: Enter runs, \e edits, Ctrl-C drops`, countedLines(text), render.Counted(int64(n), "statement"))
	// A second paste of the same size must not take the place of the first.
	for strings.Contains(string(*e.lines.Line()), standIn) {
		standIn = strings.Replace(standIn, `\pasted `, `\pasted another `, 1)
	}
	e.aside[standIn] = text
	return standIn
}

// recall returns an entry of the history as it is shown. The stand-in of a tall one quotes it from the first match of wanted, which
// may be nil, because the library searches what is shown.
func (e *lineEditor) recall(place int, text string, wanted *regexp.Regexp) string {
	const quotedWidth = 20
	if !e.isTall(text) {
		return text
	}
	from, width := 0, quotedWidth
	if wanted != nil {
		if at := wanted.FindStringIndex(text); at != nil {
			from, width = at[0], quotedWidth+min(at[1]-at[0], 2*quotedWidth)
		}
	}
	quoted := strings.Join(strings.Fields(text[from:min(len(text), from+maxShown/16)]), " ")
	standIn := fmt.Sprintf(`\recalled #%d, %s (%s): Enter runs, \e edits`, place+1, countedLines(text), e.shell.style.Harmless(quoted, width))
	e.aside[standIn] = text
	return standIn
}

// expanded returns a line with the texts that its stand-ins stand for, and whether it has any.
func (e *lineEditor) expanded(line string) (text string, hasStandIn bool) {
	var pairs []string
	for standIn, text := range e.aside {
		if strings.Contains(line, standIn) {
			pairs = append(pairs, standIn, text)
		}
	}
	return strings.NewReplacer(pairs...).Replace(line), len(pairs) > 0
}

// settled returns what to run for a line that was entered or dropped. What its stand-ins stand for becomes the draft for \e.
func (e *lineEditor) settled(line string, isDropped bool) string {
	typed, edits := strings.CutSuffix(strings.TrimSpace(line), editCommand)
	text, hasStandIn := e.expanded(typed)
	switch {
	case hasStandIn && (edits || isDropped):
		e.shell.draft = text
		return editCommand
	case !edits:
		e.shell.draft = ""
	}
	text, _ = e.expanded(line)
	return text
}
