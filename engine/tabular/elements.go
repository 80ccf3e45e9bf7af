package tabular

import "errors"

// Span is a range of the bytes of a record.
type Span struct{ From, To int }

// Element is an element of the array that Dialect.Each names. A null is none.
type Element struct {
	Span
	Position int // in its array, from 0
}

// Elements finds the rows that the option each makes of a JSON object, as a Reader does. It is for callers that must keep the text of
// each row. Its error says why the record is rejected.
func Elements(record []byte, each string) (array Span, _ []Element, _ error) {
	p := jsonParser{each: each, onlyElements: true}
	p.follow(Options{Only: []string{each}})
	p.begin(record, &Batch{})
	p.whole = true
	err := p.document()
	p.space()
	switch {
	case errors.As(err, new(notJSON)), err == nil && !p.short():
		return array, nil, errors.New("the record is not JSON")
	case err != nil:
		return array, nil, err
	case !p.hasList:
		return array, nil, errors.New(NoArray(each))
	}
	return p.listAt, p.elements, nil
}
