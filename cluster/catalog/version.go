package catalog

import "slices"

// firstOps are the operations of version 1 of the cluster. The list is released, and never changes.
var firstOps = []Op{
	OpCreateBase, OpDropBase, OpRenameBase, OpSetSchema, OpExtend, OpOpenLoad, OpAdvanceLoad, OpPutSegment, OpDropSegment, OpPublishSegment,
	OpPutTable, OpDropTable, OpPublishTable, OpChangeRows, OpAdoptBase, OpRaiseCluster,
	OpPutTrigger, OpDropTrigger, OpPauseTrigger, OpResumeTrigger, OpResendParked, OpDropParked, OpEraseTransitions, OpAdvanceTrigger,
}

// VersionOfForms is the first version of the cluster under which a schema has forms (schema.Form).
const VersionOfForms = 3

// NeedsVersion returns the first version of the cluster whose programs know the command.
func (c *Command) NeedsVersion() uint64 {
	switch {
	case c.Schema != nil && c.Schema.HasForms(), c.Options != nil && c.Options.KeepKinds:
		return VersionOfForms
	case slices.Contains(firstOps, c.Op):
		return 1
	}
	return 2
}
