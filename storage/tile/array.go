package tile

import (
	"github.com/apache/arrow/go/v17/arrow"

	"github.com/musterdb/muster/storage/column"
)

// RowsArray returns Rows as Arrow array data, without copying or allocating. A property's array comes from the chunk
// of PropInto. It is for programs that import this package: Muster's evaluator reads the slice.
func (b Block) RowsArray(h *column.ArrayHolder) arrow.ArrayData { return h.Uint16s(b.Rows()) }

// TArray is RowsArray for T.
func (b Block) TArray(h *column.ArrayHolder) arrow.ArrayData { return h.Uint16s(b.T()) }
