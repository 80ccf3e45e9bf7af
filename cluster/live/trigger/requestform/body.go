package requestform

import (
	"encoding/json"
	"errors"
	"regexp"
	"slices"
	"strings"
	"unicode/utf8"
)

const (
	maxBodyDepth = 32
	// maxBodyBytes bounds a body with its values, each of which may stand in it many times.
	maxBodyBytes = 4 << 20
)

// ErrTooLarge says that a body has outgrown its bound. That of fewer transitions may fit.
var ErrTooLarge = errors.New("the body is too large for one request")

const bodyHint = `write JSON with {name} in the place of a value: '{"email": {email}}', or for a batch '{"emails": [{email}, ...]}'`

// ellipsis follows the element of an array that is written once for each transition.
const ellipsis = "..."

var (
	jsonString = regexp.MustCompile(`^"(?:[^"\\]|\\.)*"`)
	jsonWord   = regexp.MustCompile(`^[\w.+-]+`)
)

// bodyParser reads a template of JSON by recursive descent, and writes it as pieces without white space.
type bodyParser struct {
	text   string
	at     int
	pieces []piece
	uses   []use
}

func (t *Template) parseBody(text string) *OptionError {
	t.ownBody = true
	if text == "" {
		return nil
	}
	p := &bodyParser{text: text}
	if err := p.value(0); err != nil {
		return err
	}
	if p.rest() != "" {
		return p.expected("the end")
	}
	t.body = p.pieces
	t.uses = append(t.uses, p.uses...)
	return nil
}

// rest passes over white space, and returns what is left of the text.
func (p *bodyParser) rest() string {
	rest := strings.TrimLeft(p.text[p.at:], " \t\r\n")
	p.at = len(p.text) - len(rest)
	return rest
}

// skip passes over a sign if it comes next.
func (p *bodyParser) skip(sign string) bool {
	if !strings.HasPrefix(p.rest(), sign) {
		return false
	}
	p.at += len(sign)
	return true
}

// copy is skip, and writes the sign.
func (p *bodyParser) copy(sign string) bool {
	if !p.skip(sign) {
		return false
	}
	p.pieces = appendText(p.pieces, sign)
	return true
}

// copyToken copies what a pattern matches next, if that is valid JSON.
func (p *bodyParser) copyToken(pattern *regexp.Regexp) bool {
	token := pattern.FindString(p.rest())
	return json.Valid([]byte(token)) && p.copy(token)
}

func (p *bodyParser) expected(what string) *OptionError {
	return mistake(bodyHint, "expected %s at its character %d", what, utf8.RuneCountInString(p.text[:p.at])+1)
}

func (p *bodyParser) value(depth int) *OptionError {
	if depth > maxBodyDepth {
		return mistake(bodyHint, "it is nested more than %d deep", maxBodyDepth)
	}
	if u, length := placeholder(p.rest()); length > 0 {
		p.at += length
		p.uses = append(p.uses, u)
		p.pieces = append(p.pieces, piece{name: u.name})
		return nil
	}
	switch {
	case p.copy("{"):
		return p.object(depth)
	case p.copy("["):
		return p.array(depth)
	case p.copyToken(jsonString), p.copyToken(jsonWord):
		return nil
	}
	return p.expected("a value or a {name}")
}

func (p *bodyParser) object(depth int) *OptionError {
	if p.copy("}") {
		return nil
	}
	for more := true; more; more = p.copy(",") {
		if !p.copyToken(jsonString) {
			return p.expected("the name of a member in double quotes")
		}
		if !p.copy(":") {
			return p.expected("a colon")
		}
		if err := p.value(depth + 1); err != nil {
			return err
		}
	}
	if !p.copy("}") {
		return p.expected("a comma or }")
	}
	return nil
}

func (p *bodyParser) array(depth int) *OptionError {
	if p.copy("]") {
		return nil
	}
	for more := true; more; more = p.copy(",") {
		if err := p.element(depth + 1); err != nil {
			return err
		}
	}
	if !p.copy("]") {
		return p.expected("a comma or ]")
	}
	return nil
}

// element reads a value of an array, and the ellipsis that may follow it.
func (p *bodyParser) element(depth int) *OptionError {
	// Only what follows the value tells whether it is repeated, so it is written apart first.
	inner := &bodyParser{text: p.text, at: p.at}
	if err := inner.value(depth); err != nil {
		return err
	}
	p.at = inner.at
	inner.skip(",")
	if !inner.skip(ellipsis) {
		p.pieces = append(p.pieces, inner.pieces...)
		p.uses = append(p.uses, inner.uses...)
		return nil
	}
	if slices.ContainsFunc(inner.pieces, func(p piece) bool { return p.repeated != nil }) {
		return mistake(bodyHint, "what is repeated for each transition has another ... inside")
	}
	p.at = inner.at
	p.pieces = append(p.pieces, piece{repeated: inner.pieces})
	for _, u := range inner.uses {
		u.repeated = true
		p.uses = append(p.uses, u)
	}
	return nil
}

// quotedName returns one of some names that stands as a placeholder inside a string of the body, or "".
func (t *Template) quotedName(names []string) string {
	pieces := slices.Clone(t.body)
	for _, p := range t.body {
		pieces = append(pieces, p.repeated...)
	}
	for _, p := range pieces {
		for at := range len(p.text) {
			if u, length := placeholder(p.text[at:]); length > 0 && slices.Contains(names, u.name) {
				return u.name
			}
		}
	}
	return ""
}

// appendBody writes pieces with the values of one transition, and what is repeated among them with those of each of all.
func appendBody(b []byte, pieces []piece, one Values, all []Values) (_ []byte, err error) {
	for _, p := range pieces {
		switch {
		case p.repeated != nil:
			for i, each := range all {
				if i > 0 {
					b = append(b, ',')
				}
				if b, err = appendBody(b, p.repeated, each, nil); err != nil {
					return nil, err
				}
			}
		case p.name == "":
			b = append(b, p.text...)
		case one[p.name] == nil:
			b = append(b, "null"...)
		default:
			b = append(b, one[p.name]...)
		}
		if len(b) > maxBodyBytes {
			return nil, ErrTooLarge
		}
	}
	return b, nil
}
