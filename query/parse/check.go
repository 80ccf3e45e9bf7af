package parse

import (
	"github.com/alecthomas/participle/v2/lexer"
)

// checker finds the first mistake in what participle has matched. Checks visit the fields of a production in the order of the text,
// so the first required field that is empty is what should have stood where participle stopped.
//
// Messages and hints are about the parser's next token. The methods that return the parser move it to that token.
type checker struct {
	parser    *parser
	stop      int   // index of the first token that participle did not consume
	unmatched error // participle's own error
}

// finish takes the result of a production's check. Without a mistake, it leaves the parser after the production.
func (c checker) finish(mistake error) error {
	if mistake != nil {
		return mistake
	}
	c.atStop()
	return c.unmatched
}

func (c checker) at(index int) *parser {
	c.parser.back(index)
	return c.parser
}

func (c checker) atStop() *parser { return c.at(c.stop) }

func (c checker) atToken(t *token) *parser { return c.at(c.indexOf(t.Pos)) }

// inside moves past the first n tokens of a production.
func (c checker) inside(e extent, n int) *parser { return c.at(c.indexOf(e.Pos) + n) }

// after moves past a complete production.
func (c checker) after(e extent) *parser { return c.inside(e, len(e.Tokens)) }

func (c checker) indexOf(pos lexer.Position) int { return len(c.parser.toks) - tokensLeft(pos) }

// stoppedAfter tells whether a keyword is the last token that participle consumed.
func (c checker) stoppedAfter(word string) bool { return isWord(&c.parser.toks[c.stop-1], word) }

// missing reports that a keyword should stand where participle stopped.
func (c checker) missing(word, why string) *failure {
	return c.atStop().expected(word + why).suggest(word)
}

// unclosed reports that a closing bracket should stand where participle stopped.
func (c checker) unclosed(bracket string, open *token) error {
	return c.atStop().close(bracket, spanOf(open))
}

// name checks that a name is there.
func (c checker) name(t *token, what string) error {
	if t == nil {
		return c.atStop().expectedName(what)
	}
	return nil
}

// count checks that a whole number is there, and fits 64 bits.
func (c checker) count(t *token, what string) error {
	if t == nil {
		return c.atStop().expected(what)
	}
	_, err := c.atToken(t).count(what)
	return err
}

// length checks a duration. A wrong one is read again, for a message that says what it is for.
func (c checker) length(l *lengthLeaf, what string) error {
	if l.err == nil {
		return nil
	}
	_, err := c.at(l.start).durationOrParam(what)
	return err
}
