package undo

import (
	"slices"
	"strings"

	"github.com/triggerd/triggerd/internal/rule/wording"
	"github.com/triggerd/triggerd/internal/text/shellword"
)

// Period names the period of a preview. If the trigger has changed nothing in it, it also names the latest change.
func (s *Summary) Period() []string {
	const layout = "2006-01-02 15:04:05 MST"
	lines := []string{"Changes since " + s.Since.UTC().Format(layout) + " (" + wording.Ago(s.Since) + ")."}
	if at := s.LatestChange; !at.IsZero() {
		lines = append(lines, "The trigger changed nothing in this period. Its latest change was at "+at.UTC().Format(layout)+" ("+wording.Ago(at)+").")
	}
	return lines
}

// Consequences describes what becomes of the work that the changes have caused. done is false for a dry run.
func (s *Summary) Consequences(done bool) (lines []string) {
	say := func(before string, counts []string, after string) {
		if len(counts) > 0 {
			lines = append(lines, before+strings.Join(counts, ", ")+after)
		}
	}
	verb := func(would, did string) string {
		if done {
			return did
		}
		return "Undo would " + would
	}
	var all Reaction
	for _, r := range s.Reactions {
		all.Reverted += r.Reverted
		all.Comments += r.Comments
	}
	e := s.Ended
	ended := slices.Concat(some(e.Actions, "unsent action"), some(e.Launches, "unsent "+s.launch()), some(e.Comments, "unposted comment"), some(e.FailedWrites, "failed write"))
	say(verb("revert ", "Reverted "), some(all.Reverted, "reaction"), " of other triggers.")
	say(verb("end", "Ended")+" what the changes caused: ", ended, ".")
	if s.ForMember {
		say(verb("stop ", "Stopped "), some(e.Held, "request"), " that removed a label, for you to run or discard.")
	} else {
		say(verb("hold ", "Held "), some(e.Held, "launch"), " that consumed a label, for you to release or discard.")
	}
	say(verb("add", "Added")+" the correction to ", some(s.Corrections, "card"), ".")
	say(verb("remove", "Removed")+" the warning's label from ", some(s.Answered, "reopened card"), ".")
	again := "at its next sweep"
	if s.ForMember {
		again = "at its next check"
	}
	if s.CloseAgainAfter != "" {
		again = s.CloseAgainAfter + " after the undo"
	}
	say("If you resume the trigger unchanged, it closes ", some(s.CloseAgain, "reopened issue"), " again "+again+".")
	say("Other triggers posted ", some(all.Comments, "comment"), " in reaction, which undo can't remove.")
	if s.ForMember {
		say("By unblocking other cards, the changes started ", some(len(s.Released), "request"), ", which undo can't take back.")
	} else {
		say("By finishing blockers, the changes released ", some(len(s.Released), "launch"), ", which undo can't take back: "+strings.Join(s.Released, ", ")+".")
	}
	say("No server has processed the changes of ", some(s.Unmatched, "card"), " yet, so triggers can still react. Repeat the undo when one has.")
	say("The changes canceled ", some(len(s.Canceled), s.launch()), ", which undo does not rerun.")
	return lines
}

// RerunCommand returns the command that reruns the canceled launches; "" if there are none.
func (s *Summary) RerunCommand() string {
	if len(s.Canceled) == 0 {
		return ""
	}
	return "triggerd launches rerun " + strings.Join(s.Canceled, " ")
}

// Flags returns the options as the flags of a command, each after a space.
func (o Options) Flags() (flags string) {
	if o.Reactions {
		flags += " --reactions"
	}
	if o.Comment != "" {
		flags += " --comment=" + shellword.Quote(o.Comment)
	}
	return flags + o.RestrictionFlags()
}

// RestrictionFlags returns those of the flags that select cards.
func (o Options) RestrictionFlags() string {
	var flags strings.Builder
	for _, card := range o.Cards {
		flags.WriteString(" --card=" + shellword.Quote(card))
	}
	for _, label := range o.Labels {
		flags.WriteString(" --label=" + shellword.Quote(strings.ReplaceAll(label, ",", `\,`)))
	}
	return flags.String()
}
