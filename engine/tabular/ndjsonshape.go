package tabular

import (
	"slices"

	"github.com/musterdb/muster/storage/schema"
)

// One program has written all objects of a file, so the text between their values is nearly always the same. The parser learns it from
// one object, and then compares it instead of parsing keys. An object that differs anywhere is parsed as usual, with the same result.

// objectShape is an object without its values.
type objectShape struct {
	batch  *Batch // whose columns the values have; nil if there is no shape
	values []shapeValue
	end    string // follows the last value

	isLearning bool
	objects    int // that were parsed as usual
}

type shapeValue struct {
	before string
	column int
	depth  int
	at     Span // in the object that is being learned
}

// learnEvery keeps the cost low if no two objects are alike, or if there are only a few.
const learnEvery = 8

// shapedObject reads the object at {, which is a row.
func (p *jsonParser) shapedObject() error {
	s, from := &p.shape, p.at
	if p.each != "" {
		return p.object(1)
	}
	if s.batch == p.batch && p.matchShape() {
		return nil
	}
	p.at, p.cells, p.spare = from, p.cells[:0], p.spare[:0]
	s.objects++
	if s.objects%learnEvery != 0 {
		return p.object(1)
	}
	s.batch, s.values, s.isLearning = nil, s.values[:0], true
	err := p.object(1)
	s.isLearning = false
	if err == nil {
		s.learn(string(p.text[:p.at]), from, p.batch)
	}
	return err
}

func (s *objectShape) learn(text string, from int, b *Batch) {
	for i := range s.values {
		v := &s.values[i]
		v.before, from = text[from:v.at.From], v.at.To
	}
	s.end, s.batch = text[from:], b
}

// matchShape reads the cells of an object that has the shape, and says whether it has.
func (p *jsonParser) matchShape() bool {
	values := p.shape.values
	p.cells = slices.Grow(p.cells[:0], len(values))[:len(values)]
	for i := range values {
		v, c := &values[i], &p.cells[i]
		from := p.at + len(v.before)
		if from >= len(p.text) || string(p.text[p.at:from]) != v.before {
			return false
		}
		c.column, c.kind, c.null = v.column, CellText, false
		if to := from + 1 + plainASCII(p.text[from+1:]); p.text[from] == '"' && to < len(p.text) && p.text[to] == '"' {
			c.text, p.at = p.text[from+1:to], to+1
		} else {
			var err error
			p.at = from
			c.kind, c.text, c.null, err = p.value(v.depth)
			if err != nil {
				return false
			}
		}
		if len(c.text) > schema.MaxTextBytes {
			return false
		}
		c.null = c.null || p.isNull != nil && c.kind == CellText && p.isNull(c.text)
	}
	end := p.at + len(p.shape.end)
	if end > len(p.text) || string(p.text[p.at:end]) != p.shape.end {
		return false
	}
	p.at = end
	return true
}
