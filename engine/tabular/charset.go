package tabular

import (
	"bufio"
	"bytes"
	"cmp"
	"errors"
	"unicode/utf16"
	"unicode/utf8"

	"golang.org/x/text/encoding"
	"golang.org/x/text/encoding/charmap"
	"golang.org/x/text/transform"
)

// A declared encoding may be wrong, for a whole file or for some of its lines. Nothing is repaired. The text that is concerned gets one
// of these sequences, which are no UTF-8, so that its row is rejected if its column is read.
var (
	markUndefined = []byte("\xff\xfe\xff") // for bytes that the encoding does not have
	markDamaged   = []byte("\xff\xfc\xff") // for half of a character of UTF-16
	markUTF8      = []byte("\xff\xfd\xff") // for a character of a line that is in UTF-8 instead
)

// misencoded says what is wrong with a text that is no valid UTF-8.
func misencoded(text []byte) string {
	switch {
	case bytes.Contains(text, markUTF8):
		return "the text is UTF-8 and not in the declared encoding; leave the option out, or if other lines need it, export all rows in one encoding"
	case bytes.Contains(text, markDamaged):
		return "the text is damaged UTF-16: half of a character is missing; export the file again"
	case bytes.Contains(text, markUndefined):
		return "the text has bytes that the declared encoding does not have; declare the right one, or save the file as UTF-8"
	}
	return notUTF8 + "; " + sayEncoding
}

const (
	notUTF8     = "the text is not UTF-8"
	sayEncoding = "save the file as UTF-8, or say its encoding, as in encoding = 'windows-1252'"
)

var commonEncoding = Choice{"encoding", "windows-1252"}

// decoder converts a stream in a declared encoding to UTF-8, line by line.
type decoder struct {
	in      *bufio.Reader
	charset encoding.Encoding
	decode  *encoding.Decoder
	// confirmed says that some line is no UTF-8, so that the encoding is right for at least a part of the stream.
	confirmed bool

	raw     []byte // read and not decoded yet
	decoded bytes.Reader
	memory  []byte // of decoded
	err     error
}

func newDecoder(in *bufio.Reader, charset encoding.Encoding) *decoder {
	head, err := in.Peek(layoutBytes)
	if err == nil {
		head = head[:wholeCharacters(head)]
	}
	return &decoder{in: in, charset: charset, decode: charset.NewDecoder(), confirmed: !utf8.Valid(head)}
}

// wholeCharacters returns the length of a part of a text that ends between two characters. No encoding that comes here has a byte
// below the digits within a character.
func wholeCharacters(text []byte) int {
	n := len(text)
	for n > 0 && text[n-1] >= '0' {
		n--
	}
	return n
}

// Read is part of io.Reader.
func (d *decoder) Read(p []byte) (int, error) {
	for d.decoded.Len() == 0 {
		if d.err != nil {
			return 0, d.err
		}
		d.decodeLine()
	}
	return d.decoded.Read(p)
}

func (d *decoder) decodeLine() {
	more, err := d.in.ReadSlice('\n')
	d.raw = append(d.raw, more...)
	end := len(d.raw)
	if !errors.Is(err, bufio.ErrBufferFull) {
		d.err = err
	} else if whole := wholeCharacters(d.raw); whole > 0 || end < MaxLineBytes {
		end = whole
	}
	line := d.raw[:end]
	d.memory = d.memory[:0]
	if d.isUTF8(line) {
		for _, r := range string(line) {
			if r < utf8.RuneSelf {
				d.memory = append(d.memory, byte(r))
			} else {
				d.memory = append(d.memory, markUTF8...)
			}
		}
	} else {
		d.memory, _, err = transform.Append(d.decode, d.memory, line)
		d.err = cmp.Or(err, d.err)
		replacement := []byte("\uFFFD")
		if bytes.Contains(d.memory, replacement) {
			d.memory = bytes.ReplaceAll(d.memory, replacement, markUndefined)
		}
	}
	d.decoded.Reset(d.memory)
	d.raw = append(d.raw[:0], d.raw[end:]...)
}

// isUTF8 says whether a line is in UTF-8 rather than in the declared encoding. A few words are valid in both, as RÓŻA of windows-1250
// is, but then they give letters that the encoding lacks.
func (d *decoder) isUTF8(line []byte) bool {
	if !bytes.ContainsFunc(line, func(r rune) bool { return r >= utf8.RuneSelf }) {
		return false
	}
	if !utf8.Valid(line) {
		d.confirmed = true
		return false
	}
	singleBytes, isSingleByte := d.charset.(*charmap.Charmap)
	return !d.confirmed || isSingleByte && bytes.ContainsFunc(line, func(r rune) bool {
		_, has := singleBytes.EncodeRune(r)
		return has && r >= utf8.RuneSelf
	})
}

// utf16Decoder converts UTF-16 to UTF-8. That of the library writes U+FFFD for damage, which a file may have as a character too.
type utf16Decoder struct {
	transform.NopResetter
	isBigEndian bool
}

// Transform is part of transform.Transformer.
func (d utf16Decoder) Transform(dst, src []byte, atEOF bool) (written, read int, _ error) {
	for read < len(src) {
		if len(dst)-written < utf8.UTFMax {
			return written, read, transform.ErrShortDst
		}
		rest := src[read:]
		if len(rest) < 4 && !atEOF && (len(rest) < 2 || utf16.IsSurrogate(d.unit(rest))) {
			return written, read, transform.ErrShortSrc
		}
		r, size := d.first(rest)
		if r < 0 {
			written += copy(dst[written:], markDamaged)
		} else {
			written += utf8.EncodeRune(dst[written:], r)
		}
		read += size
	}
	return written, read, nil
}

// first returns the first character of a text and its bytes. The character is -1 if it is damaged.
func (d utf16Decoder) first(text []byte) (r rune, size int) {
	switch {
	case len(text) < 2:
		return -1, len(text)
	case !utf16.IsSurrogate(d.unit(text)):
		return d.unit(text), 2
	case len(text) >= 4:
		if pair := utf16.DecodeRune(d.unit(text), d.unit(text[2:])); pair != utf8.RuneError {
			return pair, 4
		}
	}
	return -1, 2
}

func (d utf16Decoder) unit(text []byte) rune {
	if d.isBigEndian {
		return rune(text[0])<<8 | rune(text[1])
	}
	return rune(text[1])<<8 | rune(text[0])
}
