package replica

import (
	"bytes"
	"fmt"
	"sync"

	"github.com/hashicorp/raft"
	wal "github.com/hashicorp/raft-wal"
	"github.com/hashicorp/raft-wal/types"
)

// raft-wal encodes each record into a new buffer, which is garbage as soon as the segment's writer has copied it. In a load that is
// half of all that a node allocates. Its codec cannot be replaced without changing the segments' headers, so large records go around
// it: raft-wal gets them without their data, and the segment's writer encodes them whole, with the same codec, into a reused buffer.

// largeRecordBytes is the size of a record's data from which that is cheaper than raft-wal's buffer.
const largeRecordBytes = 16 << 10

// largeRecords are the large records of the append in progress, in log order. logStore.mu guards them: raft-wal calls the segment's
// writer on the goroutine of StoreLogs.
type largeRecords struct {
	whole []*raft.Log
}

// recordBuffers holds the buffers in which large records are encoded.
var recordBuffers = sync.Pool{New: func() any { return new(bytes.Buffer) }}

// withhold replaces each large record of logs by a copy without data, and keeps it for restore. forget must follow.
func (r *largeRecords) withhold(logs []*raft.Log) {
	for i, log := range logs {
		if len(log.Data) >= largeRecordBytes {
			r.whole = append(r.whole, log)
			logs[i] = &raft.Log{Index: log.Index, Term: log.Term, Type: log.Type}
		}
	}
}

func (r *largeRecords) forget() {
	clear(r.whole)
	r.whole = r.whole[:0]
}

// restore puts the encodings of the withheld records into entries, which are then valid as long as buf is unchanged. After an error
// entries must not be written.
func (r *largeRecords) restore(entries []types.LogEntry, buf *bytes.Buffer) error {
	buf.Reset()
	for _, log := range r.whole {
		at := log.Index - entries[0].Index
		if at >= uint64(len(entries)) || entries[at].Index != log.Index {
			return fmt.Errorf("entry %d is not among those that are appended", log.Index)
		}
		from := buf.Len()
		if err := new(wal.BinaryCodec).Encode(log, buf); err != nil {
			return err
		}
		// If the buffer grows for a later record, this one stays in the memory that it had before.
		entries[at].Data = buf.Bytes()[from:]
	}
	return nil
}
