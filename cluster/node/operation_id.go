package node

import (
	"context"
	"math/rand/v2"
	"sync/atomic"
	"time"

	"github.com/zeebo/xxh3"

	"github.com/musterdb/muster/cluster/transport/peer"
)

// A load, a keyed batch and a merge derive the id of their operation from their input, so that a repetition continues it. Those ids are
// odd. Nobody can continue any other operation, so it ends with the process that coordinates it. Its id is even, and names that process:
//
//	16 bits   a hash of the node's id
//	16 bits   a number that the node draws when it starts
//	31 bits   a counter
//	 1 bit    0
//
// If two processes have the same name, an operation only waits for operationIdle.

const processCall nodeCall[none, processName] = "process-name"

// askProcessTimeout keeps a silent node from holding up the other operations.
const askProcessTimeout = time.Second

// processName is the upper half of an even operation id. It is never 0.
type processName uint32

func nodeHash(node string) uint16 { return uint16(xxh3.HashString(node)) }

// operationIDs issues the ids of the operations that end with this process.
type operationIDs struct {
	process processName
	issued  atomic.Uint32
}

func (ids *operationIDs) begin(node string) {
	ids.process = processName(nodeHash(node))<<16 | (1 + rand.N[processName](1<<16-1))
}

func (ids *operationIDs) next() uint64 { return uint64(ids.process)<<32 | uint64(ids.issued.Add(2)) }

// coordinatorOf returns the process with which an operation ends, if there is one.
func coordinatorOf(operation uint64) (_ processName, exists bool) {
	return processName(operation >> 32), operation%2 == 0
}

// hasEnded says whether a process is known to have ended: its node has started again or has left the cluster, or nothing listens at
// the node's address. A node that does not answer may only be slow, and go on with its operations.
func (ls *liveSegments) hasEnded(ctx context.Context, process processName) bool {
	ctx, cancel := context.WithTimeout(ctx, askProcessTimeout)
	defer cancel()
	n := ls.node
	for _, node := range append(n.member.Others(), n.id) {
		if nodeHash(node) != uint16(process>>16) {
			continue
		}
		running, err := processCall.Call(ctx, n.router, node, none{})
		if running == process || err != nil && !peer.NotListening(err) {
			return false
		}
	}
	return true
}
