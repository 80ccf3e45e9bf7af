package parse

import (
	"io"
	"math/bits"
	"sync"

	"github.com/alecthomas/participle/v2/lexer"

	"github.com/musterdb/muster/query/diag"
	"github.com/musterdb/muster/query/lex"
)

// definition gives participle the kinds of tokens of the hand-written lexer. Of a token's position only the
// offset is what its name says: Line has the number of the keyword, and Column how many tokens are left. Lines and
// columns are computed by diag, and only for errors.
type definition struct{}

// typeOf maps a kind of token to participle's numbers, which are negative; EOF is -1 in both.
func typeOf(k lex.Kind) lexer.TokenType { return -1 - lexer.TokenType(k) }

// The same, as constants: participle asks for them while package variables are still being set.
const (
	tokIdent   = -1 - lexer.TokenType(lex.Ident)
	tokQuoted  = -1 - lexer.TokenType(lex.Quoted)
	tokInt     = -1 - lexer.TokenType(lex.Int)
	tokDecimal = -1 - lexer.TokenType(lex.Decimal)
	tokFloat   = -1 - lexer.TokenType(lex.Float)
	tokMeasure = -1 - lexer.TokenType(lex.Measure)
	tokText    = -1 - lexer.TokenType(lex.Text)
	tokParam   = -1 - lexer.TokenType(lex.Param)
	tokPunct   = -1 - lexer.TokenType(lex.Punct)
)

// Symbols names the kinds of tokens for the grammar.
func (definition) Symbols() map[string]lexer.TokenType {
	return map[string]lexer.TokenType{
		"EOF": lexer.EOF, "Ident": tokIdent, "Quoted": tokQuoted, "Int": tokInt, "Decimal": tokDecimal,
		"Float": tokFloat, "Measure": tokMeasure, "Text": tokText, "Param": tokParam, "Punct": tokPunct,
	}
}

// Lex is part of participle's contract. It is not called: productions are given the tokens of a buffer.
func (d definition) Lex(_ string, r io.Reader) (lexer.Lexer, error) {
	text, err := io.ReadAll(io.LimitReader(r, lex.MaxStatement+1))
	if err != nil {
		return nil, err
	}
	scanned, err := scan(string(text))
	toks := make([]lexer.Token, len(scanned))
	convert(toks, string(text), scanned)
	return &replay{toks: toks}, err
}

// replay feeds tokens to participle.
type replay struct {
	toks []lexer.Token
	next int
}

// Next returns the next token; the last is EOF.
func (r *replay) Next() (lexer.Token, error) {
	t := r.toks[r.next]
	r.next++
	return t, nil
}

// scan scans the whole statement, so that the limits hold before the first rule of grammar is tried. A
// semicolon at the end of the text is left out.
func scan(text string) ([]lex.Token, error) {
	scanner, err := lex.New(text)
	if err != nil {
		return nil, err
	}
	scanned := make([]lex.Token, 0, min(len(text)/5+2, 1024)) // a longer text is mostly one run
	for ended := false; !ended; {
		t, err := scanner.Next()
		if err != nil {
			return nil, err
		}
		scanned = append(scanned, t)
		ended = t.Kind == lex.EOF
		if !endsBeforeRun(text, scanned) {
			continue
		}
		if start, end, ok := scanner.SkipPlainValues(); ok {
			scanned = append(scanned, lex.Token{Kind: valueRun, Start: start, End: end})
		}
	}
	if n := len(scanned) - 2; n >= 0 && scanned[n].Kind == lex.Punct && text[scanned[n].Start] == ';' {
		scanned = scanned[:n+1]
		scanned[n] = lex.Token{Kind: lex.EOF, Start: scanned[n].Start, End: scanned[n].Start}
	}
	return scanned, nil
}

// convert writes the scanned tokens into as many empty ones of participle.
func convert(out []lexer.Token, text string, scanned []lex.Token) {
	for i, t := range scanned {
		tok := &out[i]
		tok.Type, tok.Value, tok.Pos.Offset, tok.Pos.Column = typeOf(t.Kind), text[t.Start:t.End], t.Start, len(scanned)-i
		if t.Kind == lex.Ident {
			tok.Pos.Line = int(lex.Lookup(tok.Value))
		}
	}
}

// buffer holds the tokens of one statement where participle reads them. Participle cannot be given a slice: it appends
// token by token to its own, which allocates up to five times their size. So its slice is made once and filled again.
type buffer struct {
	start          lexer.PeekingLexer // at the first token
	used, capacity int                // in tokens
	checkpoints    []lexer.Checkpoint // of every checkpointStride-th token
	source         scannedText        // set if its terms may be cached
	caller         *parser            // which runs the innermost production; nil outside of productions
}

// checkpointStride bounds the steps to any token: participle's lexer cannot seek, but it can return to a checkpoint.
const checkpointStride = 8

func newBuffer(capacity int) *buffer {
	toks, _ := lexer.Upgrade(&blanks{left: capacity}) // it fails only if its lexer does
	b := &buffer{start: *toks, capacity: capacity}
	for i := range capacity {
		if i%checkpointStride == 0 {
			b.checkpoints = append(b.checkpoints, toks.MakeCheckpoint())
		}
		toks.Next()
	}
	return b
}

// lexerAt returns participle's view of the tokens, at the one with an index.
func (b *buffer) lexerAt(index int) lexer.PeekingLexer {
	toks := b.start
	toks.LoadCheckpoint(b.checkpoints[index/checkpointStride])
	for range index % checkpointStride {
		toks.Next()
	}
	return toks
}

// buffers are pooled by the power of two of their capacity, so that short statements keep no large buffer alive.
var buffers [bits.UintSize]sync.Pool

// bufferOf returns a buffer with the tokens of a text. Nothing may point to them after release.
func bufferOf(text string, scanned []lex.Token) *buffer {
	n := len(scanned)
	b, _ := buffers[bits.Len(uint(n))].Get().(*buffer)
	if b == nil || b.capacity < n {
		b = newBuffer(n)
	}
	b.used = n
	buffersInUse.Store(firstToken(&b.start), b)
	convert(b.tokens(), text, scanned)
	return b
}

func (b *buffer) tokens() []lexer.Token { return b.start.Range(0, lexer.RawCursor(b.used)) }

func (b *buffer) release() {
	buffersInUse.Delete(firstToken(&b.start))
	b.caller = nil
	b.source = scannedText{}
	clear(b.tokens())
	buffers[bits.Len(uint(b.capacity))].Put(b)
}

// blanks makes participle allocate a number of tokens.
type blanks struct{ left int }

// Next returns an empty token; the last is EOF.
func (b *blanks) Next() (lexer.Token, error) {
	if b.left--; b.left == 0 {
		return lexer.Token{Type: lexer.EOF}, nil
	}
	return lexer.Token{}, nil
}

// tokensLeft returns the number of tokens from the one at a position to EOF, both included.
func tokensLeft(pos lexer.Position) int { return pos.Column }

// wordOf returns the keyword that a token is: the scanner has put its number where the line would be.
func wordOf(t *lexer.Token) lex.Word { return lex.Word(t.Pos.Line) }

// spanOf returns where a token stands.
func spanOf(t *lexer.Token) diag.Span {
	return diag.Span{Start: t.Pos.Offset, End: t.Pos.Offset + len(t.Value)}
}
