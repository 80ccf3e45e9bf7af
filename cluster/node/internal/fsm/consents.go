package fsm

import (
	"encoding/binary"
	"errors"
	"fmt"
	"io"
	"maps"
	"slices"

	"github.com/musterdb/muster/cluster/internal/consentlog"
	"github.com/musterdb/muster/cluster/replica"
	"github.com/musterdb/muster/cluster/replica/command"
	"github.com/musterdb/muster/storage/change"
	"github.com/musterdb/muster/storage/schema"
)

// ConsentProposal returns the proposal of a command of package consentlog. It is accepted even when the disk is nearly full.
func ConsentProposal(base schema.BaseID, cmd []byte) replica.Proposal {
	return replica.Proposal{Kind: KindConsents, Payload: append(binary.LittleEndian.AppendUint32(nil, uint32(base)), cmd...), Critical: true}
}

// Consents returns the log of the group's shard of a base, nil if the base has never had a channel.
func (m *Machine) Consents(base schema.BaseID) *consentlog.Log {
	m.mu.RLock()
	defer m.mu.RUnlock()
	return m.consents[base]
}

// BasesWithConsentChanges returns those whose logs are not trimmed.
func (m *Machine) BasesWithConsentChanges() (bases []schema.BaseID) {
	m.mu.RLock()
	defer m.mu.RUnlock()
	for base, l := range m.consents {
		if !l.IsEmpty() {
			bases = append(bases, base)
		}
	}
	return bases
}

func (m *Machine) applyConsents(cmd *command.Command) (change.Result, error) {
	if len(cmd.Payload) < 4 {
		return change.Result{}, errNoBaseID
	}
	base := schema.BaseID(binary.LittleEndian.Uint32(cmd.Payload))
	if m.HasDropped(base) {
		return change.Result{}, ErrBaseDropped
	}
	l := m.Consents(base)
	if l == nil {
		l = &consentlog.Log{}
		m.mu.Lock()
		m.consents[base] = l
		m.mu.Unlock()
	}
	err := l.Command(cmd.Payload[4:], cmd.Stamp)
	if errors.Is(err, consentlog.ErrNewer) {
		err = fmt.Errorf("%w: %w", command.ErrVersion, err)
	}
	return change.Result{}, err
}

func (img *groupImage) writeConsents(w io.Writer) error {
	if _, err := w.Write(binary.LittleEndian.AppendUint32(nil, uint32(len(img.consents)))); err != nil {
		return err
	}
	for _, base := range slices.Sorted(maps.Keys(img.consents)) {
		err := writeShard(w, base, func(w io.Writer) error {
			_, err := w.Write(img.consents[base].Encode())
			return err
		})
		if err != nil {
			return err
		}
	}
	return nil
}

func (m *Machine) readConsents(r io.Reader, base schema.BaseID) error {
	encoded, err := io.ReadAll(&pieceReader{r: r})
	if err != nil {
		return err
	}
	if m.consents[base], err = consentlog.Decode(encoded); err != nil {
		return fmt.Errorf("the log of consents of base %d: %w", base, err)
	}
	return nil
}
