package workbook

import (
	"archive/zip"
	"bufio"
	"encoding/xml"
	"errors"
	"fmt"
	"io"
	"path"
)

// Package xml keeps every open element and every attribute of a tag, at more than twenty times their size in the file. No program
// writes a workbook near these limits.
const (
	maxDepth      = 128
	maxAttributes = 1 << 16 // of a tag. Every = of a token counts, and no cell has a text of so many characters
)

var errBeyondLimits = fmt.Errorf("has XML that nests deeper than %d levels, or a tag with more than %d attributes; save the sheet as CSV", maxDepth, maxAttributes)

// decoder reads XML within these limits.
type decoder struct {
	*xml.Decoder
	in    *rationed
	depth int
}

// rationed fails once it has given so many equals signs.
type rationed struct {
	in   io.ByteReader
	left int
}

// ReadByte is part of io.ByteReader.
func (r *rationed) ReadByte() (byte, error) {
	if r.left <= 0 {
		return 0, errBeyondLimits
	}
	c, err := r.in.ReadByte()
	if c == '=' {
		r.left--
	}
	return c, err
}

// Read gives one byte. Only the decoder of a legacy encoding calls it.
func (r *rationed) Read(p []byte) (_ int, err error) {
	if len(p) == 0 {
		return 0, nil
	}
	p[0], err = r.ReadByte()
	if err != nil {
		return 0, err
	}
	return 1, nil
}

func newDecoder(in io.ByteReader) *decoder {
	limited := &rationed{in, maxAttributes}
	return &decoder{Decoder: xml.NewDecoder(limited), in: limited}
}

// Token returns the next token, or errBeyondLimits.
func (d *decoder) Token() (xml.Token, error) { return d.checked(d.Decoder.Token()) }

func (d *decoder) checked(token xml.Token, err error) (xml.Token, error) {
	d.in.left = maxAttributes
	switch token.(type) {
	case xml.StartElement:
		d.depth++
	case xml.EndElement:
		d.depth = max(0, d.depth-1)
	}
	if d.depth > maxDepth {
		return nil, errBeyondLimits
	}
	return token, err
}

// Skip reads up to the end of the element that has just begun.
func (d *decoder) Skip() error {
	for outside := d.depth - 1; d.depth > outside; {
		if _, err := d.Token(); err != nil {
			return err
		}
	}
	return nil
}

// checkLimits refuses a part that the library would read without these limits. Damage is left for the library to report.
func checkLimits(part *zip.File) error {
	content, err := part.Open()
	if err != nil {
		return damaged(err)
	}
	defer func() { _ = content.Close() }()
	d := newDecoder(bufio.NewReader(content))
	d.CharsetReader = func(_ string, in io.Reader) (io.Reader, error) { return in, nil } // only the tags matter
	for err == nil {
		_, err = d.checked(d.RawToken())
	}
	if errors.Is(err, errBeyondLimits) {
		return fmt.Errorf("the workbook's part %q %w", path.Base(part.Name), err)
	}
	return nil
}
