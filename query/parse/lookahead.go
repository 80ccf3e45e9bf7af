package parse

import (
	"strings"

	"github.com/alecthomas/participle/v2"
	"github.com/alecthomas/participle/v2/lexer"

	"github.com/musterdb/muster/query/ast"
	"github.com/musterdb/muster/query/lex"
	"github.com/musterdb/muster/storage/schema"
)

// Most keywords are not reserved: an attribute may be called first, and an event next. These look-aheads tell a keyword from a name by
// the tokens after it. A production uses one as (?= @@ ), and values and hints call the methods. None consumes a token.
type (
	clauseAhead     struct{}
	testAhead       struct{}
	quantifierAhead struct{}
	windowAhead     struct{}
	perAhead        struct{}
	nextAhead       struct{}
	noAhead         struct{}
)

func (*clauseAhead) Parse(t *lexer.PeekingLexer) error { return matchIf(callerAt(t).clauseAhead()) }

func (*testAhead) Parse(t *lexer.PeekingLexer) error { return matchIf(callerAt(t).comparisonAhead()) }

func (*quantifierAhead) Parse(t *lexer.PeekingLexer) error {
	return matchIf(startsOperand(callerAt(t).ahead(1)))
}

func (*windowAhead) Parse(t *lexer.PeekingLexer) error { return matchIf(callerAt(t).windowAhead()) }

func (*perAhead) Parse(t *lexer.PeekingLexer) error { return matchIf(callerAt(t).perAhead(0)) }

func (*nextAhead) Parse(t *lexer.PeekingLexer) error { return matchIf(callerAt(t).nextAhead()) }

func (*noAhead) Parse(t *lexer.PeekingLexer) error { return matchIf(callerAt(t).noAhead()) }

// ofPostgresCaller matches in any statement of a caller who writes PostgreSQL's dialect, even one that has Muster's meaning.
type ofPostgresCaller struct{}

func (*ofPostgresCaller) Parse(t *lexer.PeekingLexer) error {
	p := callerAt(t)
	return matchIf(p.postgres() || p.buffer.source.asked == ast.PostgreSQL)
}

// belowRepetitionLimit ends the steps or the modifiers of a DID once there are more than its check accepts. Without it, participle
// would collect a million of them first.
type belowRepetitionLimit struct{}

func (*belowRepetitionLimit) Parse(t *lexer.PeekingLexer) error {
	p := callerAt(t)
	p.repetitions++
	return matchIf(p.repetitions <= schema.MaxSteps)
}

func matchIf(matches bool) error {
	if !matches {
		return participle.NextMatch
	}
	return nil
}

// clauseAhead tells whether a clauseRule comes next, and not a value.
func (p *parser) clauseAhead() bool {
	switch p.word {
	case lex.Did, lex.Never, lex.Has:
		return true
	case lex.Known:
		return p.wordAhead(1) == lex.For
	case lex.In:
		return p.topAhead() || p.segmentRef()
	case lex.Any, lex.NoneOf, lex.All_:
		return p.wordAhead(1) == lex.Of
	case lex.Entered, lex.Left:
		return p.wordAhead(1) == lex.Segment
	}
	next := p.ahead(1)
	return p.nthAhead() || p.is("REACHABLE") && isWord(next, "BY") || (next.Type == tokText || next.Type == tokParam) && p.is("JSON")
}

// topAhead tells whether TOP or BOTTOM stands behind the IN that comes next.
func (p *parser) topAhead() bool {
	w := p.wordAhead(1)
	return w == lex.Top || w == lex.Bottom
}

// segmentRef tells whether SEGMENT or ANY SEGMENT stands behind the IN that comes next.
func (p *parser) segmentRef() bool {
	w := p.wordAhead(1)
	return w == lex.Segment || w == lex.Any
}

// nthAhead tells whether FIRST x, LAST x or 2ND x comes next, and not an attribute named first.
func (p *parser) nthAhead() bool {
	if p.tok.Type == tokMeasure {
		_, _, ok := ordinal(p.tok.Value)
		return ok
	}
	if p.word != lex.First && p.word != lex.Last {
		return false
	}
	if isPunct(p.ahead(1), "(") {
		return p.bracketsThenFilter()
	}
	return p.nthSelector()
}

// bracketsThenFilter tells FIRST (open, click)[…] from first(open). Only names are read ahead.
func (p *parser) bracketsThenFilter() bool {
	at := p.at
	defer p.back(at)
	p.advance()
	return p.skipNames() && (p.punct("[") || p.perAhead(0))
}

// sendClauseAhead tells whether the next token begins a clause that ends the condition of a send, a trigger or a campaign.
func (p *parser) sendClauseAhead() bool {
	word, value := p.ahead(1), p.ahead(2)
	if isPunct(value, "(") {
		return isWord(word, "SET") || isWord(word, "UNSET")
	}
	return (value.Type == tokText || value.Type == tokParam) && (isWord(word, "ID") || isWord(word, "POST") || isWord(word, "PRODUCE"))
}

// nthSelector tells whether what follows FIRST begins a selector. After an attribute's name an operator
// would come; an event that is called like one shows itself by the window behind it.
func (p *parser) nthSelector() bool {
	next := p.ahead(1)
	w := wordOf(next)
	ends := p.followsValue(1)
	if p.sendClauseAhead() {
		return false
	}
	// These end the condition of a write, unless an event is called so.
	if isWord(next, "RETURNING") || isWord(next, "NOW") {
		defer p.back(p.at)
		p.advance()
		p.advance()
		return p.punct("[") || p.perAhead(0) || p.windowAhead()
	}
	if next.Type == tokQuoted || next.Type == tokIdent && !ends && w != lex.Not && startsOperand(next) {
		return true
	}
	if w == lex.None && !ends || w.Reserved() && !w.Soft() && w != lex.Not {
		return false
	}
	at := p.at
	defer p.back(at)
	p.advance()
	p.advance()
	after := p.ahead(1)
	return p.punct("[") || p.perAhead(0) || p.windowAhead() && !after.EOF() && !isPunct(after, ")") && (!wordOf(after).Reserved() || p.word == lex.In)
}

// comparisonAhead tells whether the next token goes on with a comparison of the value before it.
func (p *parser) comparisonAhead() bool {
	switch p.word {
	case lex.In, lex.Between, lex.Like, lex.ILike, lex.Is, lex.Has, lex.Matches, lex.Starts, lex.Ends,
		lex.Contains, lex.Subset, lex.Within, lex.Since, lex.Before, lex.During, lex.Not:
		return true
	}
	_, ok := p.relation()
	return ok || p.tildeAhead() || p.postgresComparisonAhead()
}

func (p *parser) tildeAhead() bool {
	return p.tok.Type == tokPunct && strings.Contains(p.tok.Value, "~")
}

// relation returns the comparison operator that the next token is.
func (p *parser) relation() (ast.Op, bool) {
	op, ok := relations[p.tok.Value]
	return op, ok
}

// startsOperand tells whether a value can begin with the token. Operators made of words cannot.
func startsOperand(t *lexer.Token) bool {
	switch t.Type {
	case lexer.EOF:
		return false
	case tokPunct:
		return t.Value == "(" || t.Value == "-"
	case tokIdent:
		switch w := lex.Lookup(t.Value); w {
		case lex.Null, lex.True, lex.False, lex.Case, lex.Not, lex.Did, lex.Never:
			return true
		case lex.Within, lex.Since, lex.Before, lex.During, lex.Matches, lex.Starts, lex.Ends, lex.Contains, lex.Subset:
			return false
		default:
			return !w.Reserved()
		}
	}
	return true
}

// windowAhead tells whether a window comes next. BETWEEN is one if AGO stands after its durations, IN if
// EACH follows; to tell, only the durations' tokens are read ahead.
func (p *parser) windowAhead() bool {
	switch p.word {
	case lex.Within, lex.Since, lex.Before, lex.During:
		return true
	case lex.In:
		return p.wordAhead(1) == lex.Each
	case lex.Between:
		return p.betweenAgo()
	}
	return false
}

// betweenAgo tells whether BETWEEN duration AND duration AGO comes next.
func (p *parser) betweenAgo() bool {
	at := p.at
	defer p.back(at)
	p.advance()
	return p.skipDuration() && p.take(lex.And) && p.skipDuration() && p.word == lex.Ago
}

// skipDuration passes over a duration of one or two tokens, if there is one.
func (p *parser) skipDuration() bool {
	switch {
	case p.tok.Type == tokMeasure, p.tok.Type == tokParam:
		p.advance()
	case (p.tok.Type == tokInt || p.tok.Type == tokDecimal) && p.ahead(1).Type == tokIdent && unitNamed(p.ahead(1).Value) != "":
		p.advance()
		p.advance()
	default:
		return false
	}
	return true
}

// frequencyAhead tells whether a frequency comes next.
func (p *parser) frequencyAhead() bool {
	switch p.word {
	case lex.At, lex.Exactly, lex.More, lex.Fewer, lex.Once, lex.Twice, lex.Between:
		return true
	case lex.On: // unless it follows the WHERE of a COPY or an INSERT
		return !isWord(p.ahead(1), "ERROR") && !isWord(p.ahead(1), "CONFLICT")
	}
	return p.is("LESS")
}

// aliasAhead tells AS name from the AS OF of a statement.
func (p *parser) aliasAhead() bool { return p.word == lex.As && p.wordAhead(1) != lex.Of }

// perAhead tells whether PER and a name come after n more tokens. PER is no keyword, and may be a name itself.
func (p *parser) perAhead(n int) bool {
	if !isWord(p.ahead(n), "PER") {
		return false
	}
	key := p.ahead(n + 1)
	return key.Type == tokQuoted || key.Type == tokIdent && !wordOf(key).Reserved()
}

// nextAhead tells THEN NEXT b from an event called next.
func (p *parser) nextAhead() bool {
	t := p.ahead(1)
	if p.word != lex.Next {
		return false
	}
	if t.Type == tokIdent {
		w := wordOf(t)
		return w != lex.Then && w != lex.As && (w != lex.Within || p.stepEnds(2))
	}
	return t.Type == tokQuoted || isPunct(t, "(")
}

// stepEnds tells whether a step ends or goes on with a clause after n more tokens: what stands before it
// is then the step's event.
func (p *parser) stepEnds(n int) bool {
	t := p.ahead(n)
	switch wordOf(t) {
	case lex.Then, lex.As, lex.Within:
		return true
	}
	return isPunct(t, ")") || isPunct(t, "[")
}

// noAhead tells HAS NO pet from an object called no.
func (p *parser) noAhead() bool {
	next := p.ahead(1)
	switch {
	case p.word != lex.No:
		return false
	case isWord(next, "ORDER"), isWord(next, "GROUP"):
		return !isWord(p.ahead(2), "BY")
	case next.Type == tokIdent && wordOf(next).Reserved():
		return wordOf(next).Soft() && !startsOperand(p.ahead(2))
	}
	return next.Type == tokIdent || next.Type == tokQuoted || isPunct(next, "(")
}
