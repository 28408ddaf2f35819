package web

import (
	"cmp"
	"slices"
	"strconv"
	"strings"

	"github.com/triggerd/triggerd/pkg/server/api"
	"github.com/triggerd/triggerd/pkg/tracker"
	"github.com/triggerd/triggerd/pkg/trigger"
	"github.com/triggerd/triggerd/pkg/trigger/match"
	"github.com/triggerd/triggerd/pkg/trigger/ops"
)

// answer is what the page says for an answer of explain.
type answer struct {
	// class is that of the state, and word says it to those who don't see the icon.
	class, icon, word string
	words             func(*whyNot) phrase
	fixes             func(*whyNot) []fix
}

const (
	hasStarted = "Started"
	notStarted = "Did not start"
	waitsStill = "Waits"
)

func text(s string) func(*whyNot) phrase { return func(*whyNot) phrase { return phrase{s} } }

// answers has the words for each answer of explain, and the way to a yes, if there is one.
var answers = map[ops.Answer]answer{
	ops.AnswerFired:   {"fired", "done", hasStarted, func(q *whyNot) phrase { return phrase{"started at ", at(q.x.Row.CreatedAt)} }, nil},
	ops.AnswerRunning: {"running", "", "Runs", func(q *whyNot) phrase { return phrase{"started at ", at(q.x.Row.CreatedAt), ", and still runs"} }, nil},
	ops.AnswerRunFailed: {"failed", "", "Failed", func(q *whyNot) phrase {
		return phrase{"started at ", at(q.x.Row.CreatedAt), ", and failed"}
	}, effectFixes("replay", "Launch again")},
	ops.AnswerPending:      {"queued", "", waitsStill, text("starts in a moment"), nil},
	ops.AnswerClaimed:      {"queued", "", waitsStill, text("starts in a moment"), nil},
	ops.AnswerNotRead:      {"queued", "", waitsStill, text("starts in a moment"), nil},
	ops.AnswerRetrying:     {"queued", "", waitsStill, func(q *whyNot) phrase { return q.ofEffect("tries again soon") }, nil},
	ops.AnswerWaits:        {"queued", "", waitsStill, text("waits for its turn"), nil},
	ops.AnswerApproval:     {"asks", "", waitsStill, text("asks you first"), approveFixes},
	ops.AnswerCardLimit:    {"held", "", "On hold", text("on hold: it has started for this card too often today"), effectFixes("release", "Launch anyway", "discard", "Drop")},
	ops.AnswerOutsider:     {"held", "", "On hold", text("on hold: an outsider started it"), approveFixes},
	ops.AnswerOutsiderEdit: {"held", "", "On hold", text("on hold: an outsider has edited the text"), approveFixes},
	ops.AnswerLaunchesPaused: {"held", "", "On hold", func(q *whyNot) phrase { return phrase{"on hold: " + q.tail("it waits: ")} }, func(q *whyNot) []fix {
		return []fix{{Text: "Open " + q.s.BotID, To: q.to("bots", q.s.BotID), Link: true}}
	}},
	ops.AnswerHeldByPause: {"held", "", "On hold", func(q *whyNot) phrase { return q.pausedBy() }, func(q *whyNot) []fix {
		return append(effectFixes("release", "Let it go")(q), fix{Text: "Resume the trigger", To: q.to("triggers", q.s.Name, "resume")})
	}},
	ops.AnswerHeldByGuard: {"held", "", "On hold", text("on hold: it fired too often"), effectFixes("release", "Let it go", "discard", "Drop")},
	ops.AnswerHeldOneShot: {
		"held", "", "On hold", func(q *whyNot) phrase {
			return phrase{"on hold: " + whyHeld(itsTrigger, q.x.Row.Reason)}
		},
		effectFixes("release", "Let it go", "discard", "Drop"),
	},
	ops.AnswerFailed: {"failed", "", "Failed", func(q *whyNot) phrase {
		return phrase{"failed after " + count(q.x.Row.Attempts, "attempt")}
	}, effectFixes("replay", "Launch again", "discard", "Discard")},
	ops.AnswerReconcile: {"unclear", "", "Unclear", text("unclear: it may have started"), func(q *whyNot) []fix {
		out := effectFixes("confirmed", "It started")(q)
		if e := q.effect(); e != nil && e.StartedAt != nil {
			out = append(out, fix{Text: "It didn’t: launch", To: q.to("runs", trigger.ShortID(e.ID), "send-again"), Name: "started", Value: stamp(e.StartedAt)})
		}
		return out
	}},
	ops.AnswerDiscarded: {"stopped", "", "Given up", func(q *whyNot) phrase {
		if by := q.x.Row.Decided; by != nil {
			return phrase{who(by.By) + " gave it up"}
		}
		return phrase{"it was given up"}
	}, runNow},
	ops.AnswerOneShotSpent: {"waits", "", notStarted, func(q *whyNot) phrase {
		if q.x.Taker != nil {
			return phrase{q.x.Taker.Subscription + " took the label first"}
		}
		return phrase{"another trigger took the label first"}
	}, again},
	ops.AnswerLoopCut: {"stopped", "", notStarted, text("stopped: it would have gone round in a circle"), runNow},
	ops.AnswerNotLaunched: {"waits", "", notStarted, func(q *whyNot) phrase {
		return phrase{cmp.Or(endWords[q.x.Row.Outcome], "it was stopped before its turn")}
	}, again},
	ops.AnswerCondition: {"waits", "", notStarted, func(q *whyNot) phrase { return q.lacks() }, nil},
	ops.AnswerActor: {"waits", "", notStarted, func(q *whyNot) phrase {
		if len(q.s.On.Actors) > 0 {
			return phrase{"it listens to ", join(people(q.s.On.Actors), "and"), " only"}
		}
		return phrase{"a bot did this, and the trigger listens to people only"}
	}, again},
	ops.AnswerEdgeSpent: {"waits", "", notStarted, text("it was so already, when a bot did it"), again},
	ops.AnswerAlreadyTrue: {"waits", "", notStarted, func(q *whyNot) phrase {
		if q.s.On.To != "" {
			return phrase{"the card was there before triggerd"}
		}
		return phrase{"it was so already, before triggerd saw the card"}
	}, func(q *whyNot) []fix {
		if q.s.On.To != "" { // a label would not start it
			return runNow(q)
		}
		return again(q)
	}},
	ops.AnswerEnabledAfter: {"waits", "", notStarted, text("the trigger is newer than this change"), again},
	ops.AnswerChangedSince: {"waits", "", notStarted, text("the trigger was changed since"), again},
	ops.AnswerDisabled: {"stopped", "", "Off", text("the trigger is off"), func(q *whyNot) []fix {
		return []fix{{Text: "Turn it on", To: q.to("triggers", q.s.Name, "enable")}}
	}},
	ops.AnswerSchedule:        {"waits", "clock", notStarted, text("starts by the clock"), runNow},
	ops.AnswerPoison:          {"failed", "", notStarted, text("the condition can’t be worked out"), effectFixes("replay", "Try again")},
	ops.AnswerEvaluation:      {"failed", "", notStarted, text("the condition can’t be worked out"), openTrigger},
	ops.AnswerEventNotKept:    {"waits", "", notStarted, text("too long ago to tell"), again},
	ops.AnswerCardUnknown:     {"waits", "", notStarted, text("too long ago to tell"), nil},
	ops.AnswerUnknownFeatures: {"waits", "", notStarted, text("a newer triggerd has to answer this"), nil},
	ops.AnswerUnexplained:     {"failed", "", notStarted, text("it should have started. Tell whoever runs this server"), runNow},
}

// effectFixes returns buttons for the launch: pairs of an action and its text. The first is the
// main one.
func effectFixes(pairs ...string) func(*whyNot) []fix {
	return func(q *whyNot) (out []fix) {
		for i := 0; i+1 < len(pairs); i += 2 {
			out = append(out, fix{Text: pairs[i+1], To: q.to("runs", trigger.ShortID(q.x.Row.ID), pairs[i]), Main: i == 0})
		}
		return out
	}
}

// approveFixes returns buttons that release or discard the launch. The release covers the text that the
// page shows.
func approveFixes(q *whyNot) []fix {
	out := effectFixes("release", "Launch", "discard", "Drop")(q)
	out[0].Name = "card_rev"
	out[0].Value = strconv.FormatInt(q.d.Rev, 10)
	return out
}

// runNow launches whatever the conditions say.
func runNow(q *whyNot) []fix {
	return []fix{{
		Text: "Launch it now", To: q.to("triggers", q.s.Name, "run"), Name: "card", Value: q.d.ID,
		Note: phrase{"This starts ", strong(q.s.BotID), ", whatever the conditions say."}.html(),
	}}
}

func openTrigger(q *whyNot) []fix {
	return []fix{{Text: "Open the trigger", To: q.to("triggers", q.s.Name), Link: true}}
}

// again makes the label set anew, so that it can start something once more. Without a label it
// launches the bot by hand.
func again(q *whyNot) []fix {
	labels := slices.Concat(q.s.If.LabelsAll, q.s.If.LabelsAny)
	i := slices.IndexFunc(labels, tracker.InFold(q.d.Labels))
	if i < 0 || !q.holds() {
		return runNow(q)
	}
	return []fix{{
		Text: "Set " + labels[i] + " again", To: q.d.At + "/relabel", Name: "label", Value: labels[i], Main: true,
		Note: phrase{"This takes the label off and puts it on again, which starts ", strong(q.s.BotID), "."}.html(),
	}}
}

// holds reports whether the card is as the trigger wants it.
func (q *whyNot) holds() bool {
	v := q.x.Latest
	if v == nil {
		v = q.x.Verdict
	}
	return v != nil && !slices.ContainsFunc(v.Conditions, func(c match.Condition) bool {
		return !c.Held && (strings.HasPrefix(c.Name, "if.") || c.Name == "when")
	})
}

// effect returns the launch that the answer is about, if it is among the card's latest.
func (q *whyNot) effect() *api.Effect {
	for i := range q.d.Effects {
		if q.x.Row != nil && q.d.Effects[i].ID == q.x.Row.ID {
			return &q.d.Effects[i]
		}
	}
	return nil
}

// ofEffect says what is the matter with the launch.
func (q *whyNot) ofEffect(unknown string) phrase {
	if e := q.effect(); e != nil {
		return latestWords(e)
	}
	return phrase{unknown}
}

// tail returns the part of the answer's sentence after some words: "the bot is full".
func (q *whyNot) tail(after string) string {
	_, tail, _ := strings.Cut(q.x.Sentence, after)
	return strings.TrimSuffix(tail, ".")
}

func (q *whyNot) pausedBy() phrase {
	if !q.s.Paused {
		return phrase{"starts in a moment"}
	}
	out := phrase{"on hold: " + who(q.s.PausedBy) + " paused it"}
	if q.s.PausedWhy != "" {
		out = append(out, ", “"+q.s.PausedWhy+"”")
	}
	return out
}

// lacks says what is missing, if that is one thing, or else when the trigger fires.
func (q *whyNot) lacks() phrase {
	v := q.x.Latest
	if v == nil {
		v = q.x.Verdict
	}
	var missing []match.Condition
	for _, c := range v.Conditions {
		if !c.Held && c.Name != "added" && c.Name != "edge" {
			missing = append(missing, c)
		}
	}
	if len(missing) == 1 && len(missing[0].Lacks)+len(missing[0].Extra) <= 1 {
		switch c := &missing[0]; {
		case c.Name == "if.columns":
			return phrase{"One thing is missing: it is not in ", join(columnNames(q.t, q.s.If.Columns), "or")}
		case len(c.Lacks) == 1:
			return phrase{"One thing is missing: the label " + c.Lacks[0]}
		case len(c.Extra) == 1:
			return phrase{"One thing is in the way: the label " + c.Extra[0]}
		case strings.HasPrefix(c.Name, "if."), c.Name == "when":
			return phrase{"One thing is missing: " + c.Short}
		}
	}
	return append(phrase{"starts "}, lowerWhen(q.t.cause())...)
}

// lowerWhen turns "When a card …" into "when a card …".
func lowerWhen(cause phrase) phrase {
	if first, ok := cause[0].(string); ok {
		cause = append(phrase{strings.ToLower(first[:1]) + first[1:]}, cause[1:]...)
	}
	return cause
}

func columnNames(t teller, ids []string) []phrase {
	out := make([]phrase, len(ids))
	for i, id := range ids {
		out[i] = phrase{t.column(id)}
	}
	return out
}
