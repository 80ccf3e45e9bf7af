package replica

import "github.com/hashicorp/raft"

// The messages of raft travel in types of this package, so that the protocol between nodes does not change with the library.
// The names of their fields are that protocol.

// envelope says for whom a message is, who sent it, and in which term.
type envelope struct {
	To   address
	From string
	Term uint64
}

func (e envelope) recipient() address { return e.To }

func (e envelope) header() raft.RPCHeader {
	return raft.RPCHeader{ProtocolVersion: raft.ProtocolVersionMax, ID: []byte(e.From), Addr: []byte(e.From)}
}

// appendRequest is raft's AppendEntries. The entries have the indexes after Prev.
type appendRequest struct {
	Envelope       envelope
	Prev, PrevTerm uint64
	Commit         uint64
	Entries        []sentEntry
}

type sentEntry struct {
	Term uint64
	Type uint8
	Data []byte
}

func (q appendRequest) recipient() address { return q.Envelope.To }

// voteRequest is raft's RequestVote or RequestPreVote.
type voteRequest struct {
	Envelope       envelope
	Last, LastTerm uint64
	PreVote        bool
	Transfer       bool // the leader has asked for this election
}

func (q voteRequest) recipient() address { return q.Envelope.To }

// imageOffer is raft's InstallSnapshot without the bytes, which follow if the replica needs them.
type imageOffer struct {
	Envelope    envelope
	Index, Term uint64
	Config      []byte
	ConfigIndex uint64
	Size        int64 // with all parts
	Parts       []storedPart
}

// heldParts answers an offer that has parts.
type heldParts struct {
	Has []bool // for each part, whether the leader can leave it out
}

// reply answers all of the above.
type reply struct {
	Term     uint64
	Accepted bool
	Last     uint64 // index of the replica's last entry
	Mismatch bool   // the log differs at Prev: older entries may be sent at once
}

// heartbeat keeps a follower from beginning an election. Commit is a committed entry of the envelope's term, or 0.
type heartbeat struct {
	Envelope envelope
	Commit   uint64
}

// commitNotice says that the entry that a leader wrote at Index in its Term is committed. The zero value says nothing.
type commitNotice struct {
	Leader      string
	Term, Index uint64
}
