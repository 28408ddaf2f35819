package trigger

import (
	"context"
	"crypto/subtle"
	"encoding/json"
	"fmt"
	"slices"
	"strconv"
	"strings"
	"time"

	"github.com/triggerd/triggerd/internal/model/runlog"
	"github.com/triggerd/triggerd/internal/text/lazyregexp"
	"github.com/triggerd/triggerd/internal/text/redact"
)

// Signer makes message authentication codes that only the holders of the seal key can make.
type Signer interface {
	// MACs returns the code of a text by each key, the one for new texts first. Without a key it
	// returns none.
	MACs(text string) []string
}

// ReportPath begins the path of the URLs to which bots report.
const ReportPath = "/r/"

// ReportLinks makes the URLs to which bots report about their runs:
//
//	PUBLIC-URL/r/TENANT/EVENT/SUBSCRIPTION/GENERATION/MAC
//
// Each is valid for one run alone. Nothing is stored for it, and a forged one costs no read.
type ReportLinks struct {
	// Base is the URL at which bots reach triggerd, without a slash at its end.
	Base   string
	Signer Signer
}

// Fill replaces the marks in a launch's body by the row's URL. If the bot fetches its launches, the
// URL also names the claim: of two instances that got one launch, only the last one may report.
func (l *ReportLinks) Fill(row *Effect, bot *Bot, body string) string {
	mark := l.Mark(row)
	if mark == "" {
		return body
	}
	url := l.url(row, bot)
	filled := body
	for _, mac := range l.Signer.MACs("mark " + row.ID) { // the body may have been stored under an older key
		filled = strings.ReplaceAll(filled, markPrefix+mac, url)
	}
	if filled != body || !strings.Contains(body, markPrefix) {
		return filled
	}
	// That key is gone. A card's text can't be in this field, so its mark is the row's.
	var stored struct {
		ReportURL string `json:"report_url"`
	}
	if json.Unmarshal([]byte(body), &stored) != nil || !strings.HasPrefix(stored.ReportURL, markPrefix) {
		return body
	}
	return strings.Replace(body, stored.ReportURL, url, 1)
}

const markPrefix = "report-url:"

// keyedPath matches a path that is valid only with the signed claim of its row's key. The leading zero of
// its generation says so: the MAC covers it, and older replicas read the same number.
var keyedPath = lazyregexp.MustCompile(`/0\d+/[^/]+$`)

func (l *ReportLinks) url(row *Effect, bot *Bot) string {
	event, subscription, _ := strings.Cut(row.ID, "|")
	signedPath := func(prefix string) string {
		path := fmt.Sprintf("%s/%s/%s%d", event, subscription, prefix, row.Generation)
		return path + "/" + l.Signer.MACs(path)[0]
	}
	switch base := l.Base + ReportPath; {
	case bot.Kind == BotPull:
		return base + signedPath("") + "?claim=" + row.ClaimID
	case row.Key == "":
		return base + signedPath("")
	default:
		path, claim := signedPath("0"), row.keyClaim()
		return base + path + "?claim=" + claim + "." + l.Signer.MACs(claim + " " + path)[0]
	}
}

// Claim returns the claim of a report URL, given the path as for Run and the query parameter claim. ok is
// false if the path needs a claim that is missing or was not issued with it.
func (l *ReportLinks) Claim(path, parameter string) (claim string, ok bool) {
	if !keyedPath.MatchString(path) {
		return parameter, true
	}
	parameter, _, _ = strings.Cut(parameter, "?") // a bot may append a query of its own
	claim, mac, _ := strings.Cut(parameter, ".")
	return claim, l.signed(claim+" "+path, mac)
}

// signed reports whether any of the keys has signed a text.
func (l *ReportLinks) signed(text, mac string) (ok bool) {
	for _, want := range l.Signer.MACs(text) {
		ok = ok || subtle.ConstantTimeCompare([]byte(want), []byte(mac)) == 1
	}
	return ok
}

// Mark stands for the row's URL in a stored body. Nobody can guess it, so a card's text can't
// contain it and make a bot publish the URL. Without a seal key it is empty.
func (l *ReportLinks) Mark(row *Effect) string {
	if l == nil {
		return ""
	}
	macs := l.Signer.MACs("mark " + row.ID)
	if len(macs) == 0 {
		return ""
	}
	return markPrefix + macs[0]
}

// Run returns the row and the generation that a path is for, without ReportPath; ok is false if
// triggerd did not make it.
func (l *ReportLinks) Run(path string) (tenantID, effectID string, generation int, ok bool) {
	slash := strings.LastIndexByte(path, '/')
	parts := strings.Split(path, "/")
	if len(parts) != 5 {
		return "", "", 0, false
	}
	generation, err := strconv.Atoi(parts[3])
	return parts[0], parts[0] + "/" + parts[1] + "|" + parts[2], generation, l.signed(path[:slash], parts[4]) && err == nil
}

// Right is something that a run may do to its own card (BotSpec.May).
type Right string

// The rights of runs.
const (
	RightRead    Right = "read"
	RightMove    Right = "move"
	RightComment Right = "comment"
	RightLabel   Right = "label"
	// RightNone is the stored form of an empty list, which a store can't tell from a missing one.
	RightNone Right = "none"
)

// Rights lists the rights.
func Rights() []Right { return []Right{RightRead, RightMove, RightComment, RightLabel} }

// Allows reports whether the bot's runs have a right.
func (s *BotSpec) Allows(right Right) bool {
	if s.May == nil && s.Kind == BotPull {
		return right != RightLabel
	}
	return slices.Contains(s.May, right)
}

var reportURLParts = lazyregexp.MustCompile(`^(https?://\S+?)` + ReportPath + `([^/]+)/\d+/[^/]+/\d+/[^/]+$`)

// SplitReportURL returns the server and the tenant of a report URL. The whole URL is the bearer
// token of its run at that server's API.
func SplitReportURL(reportURL string) (server, tenantID string, ok bool) {
	m := reportURLParts.FindStringSubmatch(reportURL)
	if m == nil {
		return "", "", false
	}
	return m[1], m[2], true
}

// RunLasts reports whether the run to which a report URL belongs may still act. If the bot does not
// report, its run counts as lasting for silent_after.
func (e *Effect) RunLasts(generation int, claim string, bot *BotSpec, now time.Time) bool {
	if generation != e.Generation || bot.Kind == BotPull && claim != e.ClaimID {
		return false
	}
	if e.State == StateDone {
		return e.Outcome == OutcomeLaunched && now.Sub(e.DoneAt) < bot.SilentFor()
	}
	return e.State == StateClaimed || e.State == StateRunning && !e.LatestRun().Exited
}

const (
	// RunOutputMaxBytes is how much of a run's output is kept: the beginning and the end.
	RunOutputMaxBytes = runlog.MaxBytes
	// outputAfterEnd is how long after the end of its run a bot may still send the output.
	outputAfterEnd = 10 * time.Minute
)

// RunOutput is the log of a row's latest run that has sent one.
type RunOutput struct {
	TenantID   string `json:"tenant_id"`
	EffectID   string `json:"effect_id"`
	Generation int    `json:"generation"`
	Text       string `json:"text"`
	// Earlier has the logs of the runs before it, within RunOutputMaxBytes too.
	Earlier string `json:"earlier,omitempty"`
}

// RunOutputs keeps outputs apart from their rows, so that
// lists and claims don't read them. EffectRemoveMany and TenantPurge delete them with the rows.
type RunOutputs interface {
	// RunOutputPut stores the output of a row, and replaces an earlier one. It keeps that of a later Generation.
	RunOutputPut(ctx context.Context, output *RunOutput) error
	// RunOutputGet returns the output of a row, or tracker.ErrNotFound.
	RunOutputGet(ctx context.Context, tenantID, effectID string) (*RunOutput, error)
}

// CleanOutput returns output as it may be stored and shown: plain text without secrets, and without
// its middle if it exceeds RunOutputMaxBytes. It masks before it cuts, so no part of a secret remains.
func CleanOutput(text string) string {
	return runlog.Clip(redact.Secrets(redact.Terminal(text)))
}

// AcceptsOutput reports whether the holder of a report URL may replace the row's output: during its
// own run, which may count as lost, and shortly after it.
func (e *Effect) AcceptsOutput(generation int, claim string, bot *BotSpec, now time.Time) bool {
	if generation != e.Generation || bot.Kind == BotPull && claim != e.ClaimID {
		return false
	}
	return e.State == StateRunning && !e.LatestRun().Exited || e.Reason == ReasonRunLost || now.Sub(e.UpdatedAt) < outputAfterEnd
}
