package gen

import (
	"strconv"

	"github.com/apache/arrow/go/v17/arrow"
	"github.com/apache/arrow/go/v17/arrow/array"
	"github.com/apache/arrow/go/v17/arrow/memory"
)

// CatalogueName is the look-up of the wide base, to which its events point by sku.
const CatalogueName = "product"

const (
	// catalogueRows includes products that nobody looks at any more, as a real catalogue does.
	catalogueRows        = 100_000
	catalogueDeclaration = "CREATE LOOKUP " + CatalogueName + " (name TEXT, department TEXT, category TEXT) KEY sku"
)

// Catalogue returns the rows of that look-up.
func Catalogue() arrow.Record {
	const categories = 300
	columns := []wideProp{
		propSKU,
		textProp("name", func(e *wideEvent) string { return e.productName(" ") }),
		textProp("department", (*wideEvent).department),
		textProp("category", func(e *wideEvent) string { return e.department() + "_" + strconv.Itoa(e.product%categories) }),
	}
	var fields []arrow.Field
	for _, c := range columns {
		fields = append(fields, arrow.Field{Name: c.name, Type: arrow.BinaryTypes.String})
	}
	b := array.NewRecordBuilder(memory.DefaultAllocator, arrow.NewSchema(fields, nil))
	defer b.Release()
	for product := range catalogueRows {
		for i, c := range columns {
			c.append(b.Field(i), &wideEvent{product: product})
		}
	}
	return b.NewRecord()
}
