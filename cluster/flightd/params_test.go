package flightd

import (
	"bytes"
	"errors"
	"testing"

	"github.com/apache/arrow/go/v17/arrow"
	"github.com/apache/arrow/go/v17/arrow/array"
	"github.com/apache/arrow/go/v17/arrow/ipc"

	"github.com/musterdb/muster/storage/schema"
)

// The Go client sends a batch without columns for an update without parameters. If the call ends before that, the client reports
// an error for a write that was made.
func TestUploadWithoutColumnsIsReadToItsEnd(t *testing.T) {
	var stream bytes.Buffer
	noColumns := arrow.NewSchema(nil, nil)
	w := ipc.NewWriter(&stream, ipc.WithSchema(noColumns))
	if err := errors.Join(w.Write(array.NewRecord(noColumns, nil, 0)), w.Close()); err != nil {
		t.Fatal(err)
	}
	runs := 0
	err := eachParams(&stream, nil, func(map[string]schema.Value, bool) error {
		runs++
		return nil
	})
	if err != nil || runs != 1 || stream.Len() > 0 {
		t.Errorf("the statement ran %d times, and %d bytes are unread: %v", runs, stream.Len(), err)
	}
}
