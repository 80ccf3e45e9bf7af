package tabular

import (
	"bytes"
	"unicode/utf16"
	"unicode/utf8"

	"github.com/zeebo/xxh3"
)

// escapes maps the character after a backslash to what it stands for.
var escapes = map[byte]byte{'"': '"', '\\': '\\', '/': '/', 'b': '\b', 'f': '\f', 'n': '\n', 'r': '\r', 't': '\t'}

// escaped reads the rest of a string that began at start and has a backslash at p.at.
func (p *jsonParser) escaped(start int) ([]byte, error) {
	from := len(p.spare)
	halves := p.halves
	p.spare = append(p.spare, p.text[start:p.at]...)
	for p.at < len(p.text) {
		c := p.text[p.at]
		p.at++
		switch {
		case c == '"':
			s := p.spare[from:]
			if !utf8.Valid(s) && !p.anyBytes {
				return nil, rowFault(misencoded(s))
			}
			if p.halves > halves {
				p.batch.noteHalved(s)
				p.halved = p.batch.halved
			}
			return s, nil
		case c < ' ':
			return nil, p.errorf("a control character in a string")
		case c != '\\':
			p.spare = append(p.spare, c)
		default:
			if err := p.escape(); err != nil {
				return nil, p.orMisencoded(start, err)
			}
		}
	}
	return nil, p.orMisencoded(start, p.errorf("a string is not closed"))
}

// orMisencoded is why the escapes of a string from start on are wrong: a backslash may be half of an East Asian letter.
func (p *jsonParser) orMisencoded(start int, err error) error {
	text, _, _ := bytes.Cut(p.text[start:], []byte{'"'})
	if before, _, _ := bytes.Cut(text, []byte{'\\'}); utf8.Valid(before) {
		return err
	}
	return rowFault(misencoded(text))
}

// escape reads what follows a backslash.
func (p *jsonParser) escape() error {
	if p.at == len(p.text) {
		return p.errorf("a string is not closed")
	}
	c := p.text[p.at]
	p.at++
	if c != 'u' {
		plain, ok := escapes[c]
		if !ok {
			return p.errorf("\\%c escapes nothing", c)
		}
		p.spare = append(p.spare, plain)
		return nil
	}
	code, ok := p.hex4()
	if !ok {
		return p.errorf("\\u without four hexadecimal digits")
	}
	if utf16.IsSurrogate(code) {
		code, ok = p.surrogate(code)
		if !ok {
			return p.errorf("a string is not closed")
		}
	}
	p.spare = utf8.AppendRune(p.spare, code)
	return nil
}

// surrogate joins two halves. A half alone, as of an emoji that was cut, becomes U+FFFD. It returns false if it needs more input.
func (p *jsonParser) surrogate(high rune) (rune, bool) {
	after := p.at
	if p.accept('\\') && p.accept('u') {
		low, _ := p.hex4()
		if code := utf16.DecodeRune(high, low); code != utf8.RuneError {
			return code, true
		}
	}
	if p.short() && !p.whole {
		return 0, false
	}
	p.at = after
	p.halves++
	return utf8.RuneError, true
}

// errHalved refuses a text that names something. Two that differ only in their halves would name the same.
const errHalved = rowFault("a text has half of a surrogate pair, which stands for no character")

func (b *Batch) noteHalved(text []byte) {
	if b.halved == nil {
		b.halved = map[uint64]bool{}
	}
	b.halved[xxh3.Hash(text)] = true
}

// HasHalvedTexts says whether half of a surrogate pair was replaced in some text.
func (b *Batch) HasHalvedTexts() bool { return len(b.halved) > 0 }

// CheckWhole refuses a text as an id if half of a surrogate pair was replaced to make it.
func (b *Batch) CheckWhole(text []byte) error {
	if b.HasHalvedTexts() && b.halved[xxh3.Hash(text)] {
		return errHalved
	}
	return nil
}

func (p *jsonParser) hex4() (code rune, ok bool) {
	if len(p.text)-p.at < 4 {
		p.at = len(p.text)
		return 0, false
	}
	for _, c := range p.text[p.at : p.at+4] {
		switch {
		case '0' <= c && c <= '9':
			c -= '0'
		case 'a' <= c|0x20 && c|0x20 <= 'f':
			c = c | 0x20 - 'a' + 10
		default:
			return 0, false
		}
		code = code<<4 | rune(c)
	}
	p.at += 4
	return code, true
}
