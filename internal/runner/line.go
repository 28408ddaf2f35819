package runner

import (
	"cmp"
	"encoding/json"
	"slices"
	"strings"
	"time"

	"github.com/triggerd/triggerd/pkg/trigger"
)

// scriptLine is a line of a script's output.
type scriptLine struct {
	State trigger.RunState  `json:"state"`
	Text  string            `json:"text"`
	URL   string            `json:"url"`
	Until string            `json:"until"`
	Usage *trigger.RunUsage `json:"usage"`
	// Agents' command-line tools put their message into one of these.
	Result  string          `json:"result"`
	Message string          `json:"message"`
	Error   json.RawMessage `json:"error"`
}

// reportKeys are the fields of trigger.Report and of scriptLine.
var reportKeys = []string{
	"state", "text", "earlier", "url", "run_id", "until", "usage", "work", "after", "wait", "keep_question",
	"keep_comments", "confirm", "unattended", "card_rev", "shut_down", "red_base", "other_pull_request", "result", "message", "error",
}

// parseLine reads a line. A JSON object is a report if it has only reportKeys. Any other line is output that the script
// happened to print, such as an API's response. That must neither control the run nor reach the card's tracker.
func parseLine(line string) (parsed scriptLine, isReport bool) {
	var fields map[string]json.RawMessage
	if !strings.HasPrefix(line, "{") || json.Unmarshal([]byte(line), &fields) != nil {
		return parsed, false
	}
	_ = json.Unmarshal([]byte(line), &parsed) // a field of another type stays empty
	for key := range fields {
		if !slices.Contains(reportKeys, strings.ToLower(key)) {
			return parsed, false
		}
	}
	isAPIError := parsed.State == "" && parsed.Text == "" && parsed.message() != ""
	return parsed, !isAPIError
}

// message returns the line's text for people; "" if it has none.
func (l *scriptLine) message() string {
	var text string
	var nested struct{ Message string }
	_ = json.Unmarshal(l.Error, &text)
	_ = json.Unmarshal(l.Error, &nested)
	return cmp.Or(l.Text, text, nested.Message, l.Result, l.Message)
}

// until returns the end of a deferral. Without a valid one, the launch is deferred for the default time.
func (l *scriptLine) until() time.Time {
	until, _ := time.Parse(time.RFC3339, l.Until)
	return until
}
