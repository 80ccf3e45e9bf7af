package api

import (
	"github.com/musterdb/muster/cluster/api/internal/policy"
	"github.com/musterdb/muster/cluster/auth"
	"github.com/musterdb/muster/cluster/marketing/campaign"
	"github.com/musterdb/muster/query/ast"
	"github.com/musterdb/muster/query/bind"
	"github.com/musterdb/muster/query/write"
)

// statementTable has a handler for each statement: the roles it needs, how it is checked and how it is run. Its name in metrics, whether
// its tree is cached, whether it may read a follower and whether it takes an idempotency key follow from [ast.TraitsOf].
func statementTable() []tableRow {
	var (
		upsert      = policy.Base("UPSERT", auth.Ingest)
		create      = policy.Base("CREATE", auth.Define)
		alter       = policy.Base("ALTER", auth.Define)
		showContact = policy.Base("SHOW CONTACT", auth.Read)
		selects     = policy.Base("SELECT", auth.Count) // Policy.Permit knows from the plan whether it answers rows
	)
	return []tableRow{
		// Queries.
		queryHandler[*ast.Count](policy.Base("COUNT", auth.Count)),
		queryHandler[*ast.Overlap](policy.Base("OVERLAP", auth.Count)),
		queryHandler[*ast.Funnel](policy.Base("FUNNEL", auth.Count)),
		queryHandler[*ast.Affinity](policy.Base("AFFINITY", auth.Count)),
		queryHandler[*ast.Select](selects),
		handler[*ast.Watch]{rule: policy.Base("WATCH", auth.Export).AuditedFirst(), check: checkWatch, run: (*execution).watch, checkAtPrepare: true},

		// SHOW, DESCRIBE and EXPLAIN.
		handler[*ast.Explain]{ruleBy: ruleOfExplain, check: checkExplain, run: (*execution).explainStatement},
		handler[*ast.ExplainContact]{rule: policy.Base("EXPLAIN CONTACT", auth.Read), check: checkExplainContact, run: describes[*ast.ExplainContact]},
		handler[*ast.Describe]{rule: policy.Base("DESCRIBE", auth.Read), check: checkDescribe, run: describes[*ast.Describe]},
		handler[*ast.Show]{ruleBy: policy.OfShow, run: describes[*ast.Show]},
		handler[*ast.ShowContact]{rule: showContact, run: describes[*ast.ShowContact]},
		handler[*ast.ShowSegmentsOf]{rule: showContact, run: describes[*ast.ShowSegmentsOf]},
		handler[*ast.ShowHistory]{rule: policy.Base("SHOW HISTORY", auth.Count), check: bindsUnder(bind.ShowHistory), run: describes[*ast.ShowHistory]},
		handler[*ast.ShowVersions]{rule: policy.Base("SHOW VERSIONS", auth.Define), check: checkShowVersions, run: describes[*ast.ShowVersions]},
		handler[*ast.ShowParked]{rule: policy.Base("SHOW PARKED", auth.Export), check: checkShowParked, run: describes[*ast.ShowParked]},
		handler[*ast.ShowHeld]{rule: policy.Base("SHOW HELD", auth.Export), check: checkShowHeld, run: describes[*ast.ShowHeld]},
		handler[*ast.ShowSourceParked]{rule: policy.Base("SHOW PARKED", auth.Read|auth.Personal), check: checkShowSourceParked, run: describes[*ast.ShowSourceParked]},
		handler[*ast.ShowAudit]{rule: policy.Server("SHOW AUDIT"), run: describes[*ast.ShowAudit]},

		// Writes. One with a condition needs read, as its answer says exactly how many rows matched.
		writeHandler(upsert, unlessWidened(write.Upsert, upsertValues), (*execution).upsert),
		writeHandler(upsert, unlessWidened(write.UpsertObject, objectValues), withBase((*execution).upsertObject)),
		handler[*ast.Insert]{ruleBy: ruleOfInsert, check: permits((*execution).boundInsert), run: (*execution).insert, checkAtPrepare: true},
		writeHandler(upsert, unlessWidened(write.UpsertLookup, lookupValues), withBase((*execution).upsertLookup)),
		writeHandler(policy.Base("TRACK", auth.Ingest), unlessWidened(write.Track, trackValues), (*execution).track),
		offeringStatic(handler[*ast.TrackContacts]{rule: policy.Base("TRACK FOR contacts", auth.Ingest|auth.Read), check: permits((*execution).boundSend), run: (*execution).send, checkAtPrepare: true}),
		writeHandler(policy.Base("DELETE OBJECT", auth.Ingest), write.DeleteObject, withBase((*execution).deleteObject)),
		writeHandler(policy.Base("DELETE LOOKUP", auth.Ingest), write.DeleteLookup, withBase((*execution).deleteLookup)),
		conditionalHandler(policy.Base("UPDATE", auth.Ingest|auth.Read), (*execution).boundUpdate, (*execution).update),
		orUndo(conditionalHandler(policy.Base("DELETE FROM", auth.Erase|auth.Read), (*execution).boundDeletion, (*execution).deleteEvents)),
		writeHandler(alter, write.AlterList, withBase((*execution).alterList)),
		handler[*ast.DeleteContact]{rule: policy.Base("DELETE CONTACT", auth.Erase), check: binds(write.Suppress), run: (*execution).deleteContact},
		handler[*ast.Unsuppress]{rule: policy.Base("UNSUPPRESS", auth.Erase), check: binds(write.Unsuppress), run: (*execution).unsuppress},
		conditionalHandler(policy.Base("DELETE FROM", auth.Erase|auth.Read), (*execution).boundContactDeletion, (*execution).deleteContacts),
		handler[*ast.MergeContact]{rule: policy.Base("MERGE CONTACT", auth.Ingest|auth.Erase), check: checkMerge, run: (*execution).mergeContact},

		// Bases and what their schemas name.
		handler[*ast.CreateBase]{rule: policy.Server("CREATE BASE"), run: (*execution).createBase},
		handler[*ast.AlterBase]{ruleBy: policy.OfAlterBase, check: bindsUnder(write.AlterBase), run: (*execution).alterBase},
		handler[*ast.CreateAttribute]{rule: create, check: binds(write.CreateAttributeAt), run: createAttribute},
		handler[*ast.CreateValue]{ruleBy: policy.OfCreateValue, check: checksEffects(func(s *ast.CreateValue) []ast.Option { return s.Options }, permits((*execution).definedValue)),
			run: (*execution).createValue},
		handler[*ast.CreateEvent]{rule: create, check: bindsUnder(write.CreateEvent), run: createEvent},
		editHandler(create, write.CreateObject, func(s *ast.CreateObject) string { return "object " + s.Name.Name + " created" }),
		handler[*ast.AlterAttribute]{ruleBy: policy.OfAlterAttribute, check: checksRetype(write.RetypeAttribute), run: (*execution).alterAttribute},
		handler[*ast.AlterEvent]{ruleBy: policy.OfAlterEvent, check: checksEffects(func(s *ast.AlterEvent) []ast.Option { return s.Options }, checkAlterEvent), run: (*execution).alterEvent},
		offeringStatic(handler[*ast.CreateSegment]{ruleBy: policy.OfCreateSegment, check: checksEffects(func(s *ast.CreateSegment) []ast.Option { return s.Options }, permits((*execution).definedSegment)),
			run: (*execution).createSegment}),
		handler[*ast.AlterSegment]{ruleBy: policy.OfAlterSegment, check: checksEffects(func(s *ast.AlterSegment) []ast.Option { return s.Options }, binds(write.AlterSegment)),
			run: (*execution).alterSegment},
		handler[*ast.AlterLookup]{rule: alter, check: checkAlterLookup, run: (*execution).alterLookup},
		handler[*ast.AlterOptions]{rule: alter, check: permits(schemaWithOptions), run: (*execution).alterOptions},
		handler[*ast.DropVersions]{rule: policy.Base("DROP VERSIONS", auth.Define|auth.Erase), check: bindsUnder(segmentOfDropVersions), run: (*execution).dropVersions},
		handler[*ast.CreateWaterfall]{ruleBy: policy.OfCreateWaterfall, check: checksEffects(func(s *ast.CreateWaterfall) []ast.Option { return s.Options }, permits((*execution).definedWaterfall)),
			run: (*execution).createWaterfall},
		handler[*ast.CreateLookup]{rule: create, check: checkCreateLookup, run: withBase((*execution).createLookup)},
		handler[*ast.CreateList]{ruleBy: policy.OfCreateList, check: checksEffects(func(s *ast.CreateList) []ast.Option { return s.Options }, binds(write.CreateList)),
			run: withBase((*execution).createList)},
		viewHandler[*ast.CreateView]("CREATE VIEW"), viewHandler[*ast.DropView]("DROP VIEW"), viewHandler[*ast.RenameView]("RENAME VIEW"),
		handler[*ast.Drop]{ruleBy: policy.OfDrop, check: checkDrop, run: (*execution).drop},
		handler[*ast.Rename]{ruleBy: policy.OfRename, check: checkRename, run: (*execution).rename},
		handler[*ast.CreateTrigger]{rule: policy.Base("CREATE TRIGGER", auth.Define|auth.Export).AuditedFirst(), check: checkCreateTrigger, run: (*execution).createTrigger},
		handler[*ast.AlterTrigger]{rule: policy.Base("ALTER TRIGGER", auth.Define|auth.Export).AuditedFirst(), check: checkAlterTrigger, run: (*execution).alterTrigger},
		handler[*ast.TestTrigger]{rule: policy.Base("TEST TRIGGER", auth.Define|auth.Export).AuditedFirst(), check: checkTestTrigger, run: describes[*ast.TestTrigger]},
		handler[*ast.ControlTrigger]{ruleBy: policy.OfControlTrigger, check: checkControlTrigger, run: (*execution).controlTrigger},
		handler[*ast.CreateSource]{ruleBy: policy.OfCreateSource, check: checkCreateSource, run: (*execution).createSource},
		handler[*ast.ControlSource]{ruleBy: policy.OfControlSource, check: permits((*execution).boundSourceControl), run: (*execution).controlSource},

		// Channels.
		handler[*ast.CreateChannel]{rule: policy.Base("CREATE CHANNEL", auth.Define|auth.Export).AuditedFirst(), check: permits((*execution).boundChannel), run: (*execution).createChannel},
		handler[*ast.AlterChannel]{rule: policy.Base("ALTER CHANNEL", auth.Define|auth.Export).AuditedFirst(), check: permits((*execution).alteredChannel), run: (*execution).alterChannel},
		handler[*ast.DropChannel]{rule: policy.Base("DROP CHANNEL", auth.Define|auth.Export), check: bindsUnder(write.DropChannel), run: (*execution).dropChannel},
		handler[*ast.ShowChannels]{ruleBy: policy.OfShowChannels, run: describes[*ast.ShowChannels]},
		handler[*ast.ShowRefusals]{rule: policy.Base("SHOW REFUSALS", auth.Export).AuditedFirst(), run: describes[*ast.ShowRefusals]},
		handler[*ast.Subscription]{ruleBy: policy.OfSubscription, check: binds(write.Subscription), run: (*execution).subscription},

		// Campaigns.
		offeringStatic(handler[*ast.CreateCampaign]{rule: policy.Base("CREATE CAMPAIGN", auth.Define), check: (*execution).checkCampaign, run: onCampaign(campaign.Runner.Create)}),
		offeringStatic(handler[*ast.AlterCampaign]{rule: policy.Base("ALTER CAMPAIGN", auth.Define), run: onCampaign(campaign.Runner.Alter)}),
		handler[*ast.SendCampaign]{ruleBy: ruleOfSendCampaign, run: onCampaign(campaign.Runner.Send)},
		handler[*ast.ControlCampaign]{ruleBy: ruleOfControlCampaign, run: onCampaign(campaign.Runner.Control)},
		handler[*ast.ShowCampaigns]{rule: policy.Base("SHOW CAMPAIGNS", auth.Read), run: describes[*ast.ShowCampaigns]},
		handler[*ast.ShowEventRoles]{rule: policy.Base("SHOW EVENT ROLES", policy.AnyRole), run: describes[*ast.ShowEventRoles]},
		handler[*ast.Report]{rule: policy.Base("REPORT", auth.Read), run: describes[*ast.Report]},
		handler[*ast.ReportLift]{rule: policy.Base("REPORT LIFT", auth.Count), run: describes[*ast.ReportLift]},

		// Access and operations.
		handler[*ast.MarkPersonal]{ruleBy: policy.OfMarkPersonal, check: bindsUnder(write.MarkPersonal), run: (*execution).markPersonal},
		handler[*ast.CreatePrincipal]{ruleBy: policy.OfCreatePrincipal, run: (*execution).createPrincipal},
		handler[*ast.AlterPrincipal]{ruleBy: policy.OfAlterPrincipal, run: (*execution).alterPrincipal},
		handler[*ast.DropPrincipal]{ruleBy: policy.OfDropPrincipal, run: (*execution).dropPrincipal},
		handler[*ast.Grant]{ruleBy: policy.OfGrant, run: (*execution).grant},
		handler[*ast.Kill]{rule: policy.Login("KILL"), run: (*execution).kill},

		// Statements that the client runs itself.
		handler[*ast.CopyFrom]{ruleBy: policy.OfCopyFrom, check: checksEffects(func(s *ast.CopyFrom) []ast.Option { return s.Options }, nil), run: refuseCopyFrom},
		handler[*ast.CopyTo]{rule: selects, check: checkCopyTo, run: refuseCopyTo},
		handler[*ast.Use]{rule: policy.Login("USE"), run: refuseUse},
	}
}
