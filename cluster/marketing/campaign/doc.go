// Package campaign turns a stored campaign into a send and into triggers, and takes it from SEND to its end. It delivers nothing itself
// (cluster/live/trigger), and leaves access to the [Caller]. A [Runner] runs the statements that define, send and stop a campaign.
//
//  1. SEND commits the state planning together with the campaign's triggers, which send nothing yet (triggers.go).
//  2. The [Keeper], on the catalog's leader, finds the contacts who share an address (census.go). It gives each recipient an event
//     campaign_plan with variant, channel, hold-out and time (plan.go), and then lets the triggers send.
//  3. When nothing waits, another contact stands in for each recipient who has left a shared address (duplicates.go).
//  4. When nothing more can go out, or the campaign is cancelled, the Keeper stores the counts and the reasons, and drops the triggers.
//
// Each step can be repeated, so a new leader goes on from the catalog's state. A change of the time returns to step 1: the next plan is
// a copy of the last with other times, and has new triggers. The keys of mails depend on neither, and unanswered mails are carried over
// (reschedule.go).
package campaign
