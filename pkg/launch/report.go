package launch

import (
	"cmp"
	"encoding/json"
	"errors"
	"slices"
	"strings"
	"time"

	"github.com/triggerd/triggerd/internal/text/lazyregexp"
	"github.com/triggerd/triggerd/pkg/tracker"
	"github.com/triggerd/triggerd/pkg/trigger"
)

// reportStates are the states that a bot may report.
var reportStates = []trigger.RunState{trigger.RunGoing, trigger.RunNeedsInput, trigger.RunSucceeded, trigger.RunFailed, trigger.RunStopped, trigger.RunDeferred}

// notANumber matches a field of a usage with a value that Python writes, and that JSON does not have.
var notANumber = lazyregexp.MustCompile(`"(input_tokens|output_tokens|cost)"\s*:\s*-?(NaN|Infinity)`)

// commitHash matches the hash of a commit, which may be abbreviated.
var commitHash = lazyregexp.MustCompile(`^[0-9a-fA-F]{4,64}$`)

// ParseReport reads what a bot says about its run: a JSON object, of which unknown fields are
// ignored. An empty one says that the run goes on as before. Errors are *tracker.FieldErrors. If only
// until or usage is invalid, the rest of the report is returned with the error.
func ParseReport(body []byte) (*trigger.Report, error) {
	r := &trigger.Report{}
	fields := struct {
		*trigger.Report
		Until json.RawMessage `json:"until"`
		Usage json.RawMessage `json:"usage"`
		Work  json.RawMessage `json:"work"`
	}{Report: r}
	if len(strings.TrimSpace(string(body))) > 0 {
		if err := json.Unmarshal(body, &fields); err != nil {
			if m := notANumber.FindSubmatch(body); m != nil {
				return nil, tracker.Fieldf("usage."+string(m[1]), "must be a finite number")
			}
			return nil, tracker.Fieldf("body", "must be a JSON object whose state, text, url, red_base and run_id are strings, after, wait and card_rev integers, and keep_question, unattended, other_pull_request and shut_down booleans")
		}
	}
	if r.State == "" && r.Text != "" {
		r.State = trigger.RunGoing
	}
	if r.State != "" && !slices.Contains(reportStates, r.State) {
		return nil, tracker.Fieldf("state", "must be one of %v", reportStates)
	}
	if most := int(trigger.ReportWaitMax.Seconds()); r.Wait < 0 || r.Wait > most {
		return nil, tracker.Fieldf("wait", "must be 0 to %d seconds", most)
	}
	if r.After != nil && *r.After < 0 {
		return nil, tracker.Fieldf("after", "must be the n of a reply, or 0")
	}
	if r.RedBase != "" && !commitHash.MatchString(r.RedBase) {
		return nil, tracker.Fieldf("red_base", "must be the hash of a commit")
	}
	var untilErr, usageErr error
	r.Until, untilErr = parseUntil(r.State, fields.Until)
	r.Usage, usageErr = parseUsage(fields.Usage)
	r.Work = parseWork(fields.Work)
	return r, cmp.Or(untilErr, usageErr)
}

// parseUntil returns the end of a deferral; zero if the report names none, or has another state.
func parseUntil(state trigger.RunState, raw json.RawMessage) (until time.Time, err error) {
	if state == trigger.RunDeferred && raw != nil && string(raw) != `""` && json.Unmarshal(raw, &until) != nil {
		return time.Time{}, tracker.Fieldf("until", "must be a time such as 2026-11-30T15:00:00Z")
	}
	return until, nil
}

// parseUsage returns a report's usage; nil if it has none.
func parseUsage(raw json.RawMessage) (usage *trigger.RunUsage, err error) {
	if raw == nil {
		return nil, nil
	}
	if err := json.Unmarshal(raw, &usage); err != nil {
		field := "usage"
		if wrongType, ok := errors.AsType[*json.UnmarshalTypeError](err); ok && wrongType.Field != "" {
			field += "." + wrongType.Field
		}
		return nil, tracker.Fieldf(field, "is invalid: a usage has the integers input_tokens and output_tokens, the number cost and the string currency")
	}
	if err := usage.Check(); err != nil {
		return nil, err
	}
	return usage, nil
}

// parseWork returns a report's work; nil if it has none. A bot may mean something else by that name.
func parseWork(raw json.RawMessage) (work *trigger.RunWork) {
	if json.Unmarshal(raw, &work) != nil {
		return nil
	}
	return work
}

// answered returns what the answer to a launch says about the run. The answer may be any text, so
// what can't be used is ignored.
func answered(body []byte) (out trigger.Report) {
	// Decoded into a map, because a struct would also accept "Run_ID".
	var answer map[string]json.RawMessage
	if json.Unmarshal(body, &answer) != nil {
		return out
	}
	text := func(field string) (s string) {
		if json.Unmarshal(answer[field], &s) != nil {
			return ""
		}
		return s
	}
	out.RunID, out.URL = text("run_id"), text("url")
	if state := trigger.RunState(text("state")); slices.Contains(reportStates, state) {
		out.State, out.Text = state, text("text")
		out.Until, _ = parseUntil(state, answer["until"])
		out.Usage, _ = parseUsage(answer["usage"])
		out.Work = parseWork(answer["work"])
	}
	return out
}
