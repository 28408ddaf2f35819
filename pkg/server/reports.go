package server

import (
	"context"
	"errors"
	"io"
	"net/http"
	"time"

	"github.com/triggerd/triggerd/internal/api"
	"github.com/triggerd/triggerd/internal/base/httpcall"
	"github.com/triggerd/triggerd/pkg/launch"
	"github.com/triggerd/triggerd/pkg/tracker"
	"github.com/triggerd/triggerd/pkg/trigger"
)

const (
	// reportMaxBytes is the largest report that is read.
	reportMaxBytes = 64 << 10
	// outputMaxBytes is the largest output that is read. Only its end is kept.
	outputMaxBytes = 1 << 20

	notAReportURL = "invalid report URL: use the launch's report_url unchanged"
)

// reportAnswer is the answer to a bot's report about its run.
type reportAnswer = api.ReportResponse

// answerEnded returns the response to a report about a run that has ended. row may be nil.
func answerEnded(row *trigger.Effect, generation int) reportAnswer {
	answer := reportAnswer{Stop: true}
	if row != nil && row.Deferred() && row.Generation == generation+1 {
		answer.Deferred = &api.ReportDeferral{Until: row.Run.Deferral.Until, Text: row.Run.Text, RedBase: row.Run.Deferral.RedBase}
	}
	return answer
}

// reportTimeout limits a report from its headers to the answer.
const reportTimeout = 8 * time.Second

// report handles a bot's report about its run. The URL proves that the bot got the launch.
func (s *Server) report(w http.ResponseWriter, r *http.Request) {
	tenantID, effectID, generation, ok := s.reports.Run(r.PathValue("run"))
	claim, claimed := s.reports.Claim(r.PathValue("run"), r.URL.Query().Get("claim"))
	if !ok || !claimed {
		api.WriteProblem(w, http.StatusNotFound, notAReportURL)
		return
	}
	leave, ok := s.reporting.Enter(r.Context(), tenantID)
	if !ok {
		httpcall.WriteOverloaded(w)
		return
	}
	defer leave()
	body, err := io.ReadAll(http.MaxBytesReader(w, r.Body, reportMaxBytes))
	if err != nil {
		api.WriteProblem(w, http.StatusRequestEntityTooLarge, "a report must be at most 64 KiB")
		return
	}
	report, err := launch.ParseReport(body)
	if err != nil {
		api.WriteProblem(w, http.StatusUnprocessableEntity, err.Error())
		return
	}
	report.Claim = claim
	ctx, cancel := context.WithTimeout(r.Context(), reportTimeout)
	defer cancel()
	row, err := s.engine.Runs.Report(ctx, tenantID, effectID, generation, report)
	leave() // the report may now wait for a reply
	switch {
	case errors.Is(err, trigger.ErrOtherLaunch):
		api.WriteProblem(w, http.StatusNotFound, notAReportURL)
	case errors.Is(err, trigger.ErrStop):
		httpcall.WriteJSON(w, http.StatusOK, answerEnded(row, generation))
	case errors.Is(err, trigger.ErrNews), errors.Is(err, tracker.ErrConflict):
		w.Header().Set("Retry-After", "1")
		api.WriteProblem(w, http.StatusServiceUnavailable, "the run was updated concurrently: retry the report")
	case err != nil:
		s.logUnstored(r, tenantID, effectID, err)
		w.Header().Set("Retry-After", "1")
		api.WriteProblem(w, http.StatusServiceUnavailable, "the report could not be stored, but the write may still apply: retry")
	default:
		httpcall.WriteJSON(w, http.StatusOK, s.answerReport(r.Context(), row, generation, report))
	}
}

// logUnstored logs an error of the store, unless the bot has cancelled its request, as each run does at its end.
func (s *Server) logUnstored(r *http.Request, tenantID, effectID string, err error) {
	if r.Context().Err() == nil {
		s.log.Warn().Err(err).Str("tenant", tenantID).Str("effect", effectID).Msg("report: could not be stored")
	}
}

// answerReport returns the response to a report that was stored. It waits for a reply if the report asks for that.
func (s *Server) answerReport(ctx context.Context, reported *trigger.Effect, generation int, report *trigger.Report) reportAnswer {
	if reported.Generation != generation || reported.RunFailed() { // the run has ended, perhaps by max_duration
		return reportAnswer{Stop: !(&trigger.Run{State: report.State}).Ended()}
	}
	row := s.engine.Runs.AwaitReply(ctx, reported, report.After, time.Duration(report.Wait)*time.Second)
	if row.Generation != generation || row.State != reported.State {
		return reportAnswer{Stop: true}
	}
	return reportAnswer{Stop: row.Stopping(), Question: row.Question(), Replies: row.RepliesAfter(report.After), Edit: row.EditAfter(report.CardRev)}
}

// output replaces the output of a run with the request's body. The URL is that of the run's reports.
func (s *Server) output(w http.ResponseWriter, r *http.Request) {
	tenantID, effectID, generation, ok := s.reports.Run(r.PathValue("run"))
	claim, claimed := s.reports.Claim(r.PathValue("run"), r.URL.Query().Get("claim"))
	if !ok || !claimed {
		api.WriteProblem(w, http.StatusNotFound, notAReportURL)
		return
	}
	leave, ok := s.reporting.Enter(r.Context(), "output/"+tenantID)
	if !ok {
		httpcall.WriteOverloaded(w)
		return
	}
	defer leave()
	body, err := io.ReadAll(http.MaxBytesReader(w, r.Body, outputMaxBytes))
	if err != nil {
		api.WriteProblem(w, http.StatusRequestEntityTooLarge, "the output must be at most 1 MiB: send only its end")
		return
	}
	ctx, cancel := context.WithTimeout(r.Context(), reportTimeout)
	defer cancel()
	output := trigger.RunOutput{TenantID: tenantID, EffectID: effectID, Generation: generation, Text: string(body)}
	switch err := s.engine.Runs.SaveOutput(ctx, output, claim); {
	case errors.Is(err, trigger.ErrStop):
		api.WriteProblem(w, http.StatusGone, "the run has ended, and its output can no longer be replaced")
	case err != nil:
		s.logUnstored(r, tenantID, effectID, err)
		api.WriteProblem(w, http.StatusServiceUnavailable, "the output could not be stored, but the write may still apply: retry")
	default:
		w.WriteHeader(http.StatusNoContent)
	}
}
