package botkit

import (
	"context"
	"encoding/json"
	"errors"
	"fmt"
	"io"
	"net/http"
	"net/http/httptest"
	"strconv"
	"strings"
	"sync"
	"testing"
	"testing/synctest"
	"time"

	"github.com/stretchr/testify/require"

	"github.com/triggerd/triggerd/internal/model/runlog"
	"github.com/triggerd/triggerd/pkg/trigger"
)

const (
	mac       = "Zm9vYmFyYmF6cXV4MTIzNA"
	reportURL = "http://triggerd.invalid/r/acme/000000000001/ship/0/" + mac + "?claim=fetch-1"
	known     = "correct horse battery staple"
	silent    = 15 * time.Minute
)

// server stands in for triggerd, in virtual time.
type server struct {
	// proxy, if set, may answer or fail in its place. since is the time since the run began.
	proxy func(w http.ResponseWriter, req *http.Request, body string, since time.Duration) (answered bool, err error)

	began   time.Time
	mu      sync.Mutex
	reports []trigger.Report // without heartbeats
	outputs []string
}

func (s *server) RoundTrip(req *http.Request) (*http.Response, error) {
	s.mu.Lock()
	defer s.mu.Unlock()
	body, _ := io.ReadAll(req.Body)
	w := httptest.NewRecorder()
	if s.proxy != nil {
		if answered, err := s.proxy(w, req, string(body), time.Since(s.began)); err != nil {
			return nil, err
		} else if answered {
			return w.Result(), nil
		}
	}
	var report trigger.Report
	if req.Method == http.MethodPut {
		s.outputs = append(s.outputs, string(body))
	} else if json.Unmarshal(body, &report) == nil && report != (trigger.Report{}) {
		s.reports = append(s.reports, report)
	}
	_, _ = w.WriteString(`{"stop": false}`)
	return w.Result(), nil
}

// do runs the work to its end, and returns the last report.
func (s *server) do(ctx context.Context, t *testing.T, work Work) (end trigger.Report, err error) {
	t.Helper()
	run, err := newRun("key", []byte(`{"report_url": "`+reportURL+`"}`), silent, 0, known)
	require.NoError(t, err)
	run.client = &http.Client{Transport: s}
	s.began = time.Now()
	err = run.do(ctx, work)
	if len(s.reports) > 0 {
		end = s.reports[len(s.reports)-1]
	}
	return end, err
}

// outage answers with a status, or not at all if that is 0, from the first minute on.
func outage(length time.Duration, status int) *server {
	return &server{proxy: func(w http.ResponseWriter, _ *http.Request, _ string, since time.Duration) (bool, error) {
		switch {
		case since < time.Minute || since > time.Minute+length:
			return false, nil
		case status == 0:
			return false, errors.New("connection refused")
		}
		w.WriteHeader(status)
		_, _ = io.WriteString(w, `{"message": "no route"}`)
		return true, nil
	}}
}

func works(length time.Duration) Work {
	return func(ctx context.Context, run *Run) error {
		if !sleep(ctx, length) {
			return context.Cause(ctx)
		}
		run.Say("finished")
		_, err := io.WriteString(run.Output(), "finished\n")
		return err
	}
}

func TestRun_SurvivesAnOutage(t *testing.T) {
	t.Parallel()
	for _, status := range []int{0, http.StatusOK, http.StatusUnauthorized, http.StatusNotFound, http.StatusTooManyRequests, http.StatusBadGateway} {
		for _, length := range []time.Duration{5 * time.Minute, 12 * time.Minute} { // it ends during the outage, or after it
			synctest.Test(t, func(t *testing.T) {
				s := outage(10*time.Minute, status)
				end, err := s.do(t.Context(), t, works(length))
				require.NoError(t, err, status)
				require.Equal(t, trigger.Report{State: trigger.RunSucceeded, Text: "finished"}, end, status)
				require.Equal(t, "finished\n", s.outputs[len(s.outputs)-1], status)
			})
		}
	}
}

func TestRun_FailsAfterTooLongAnOutage(t *testing.T) {
	t.Parallel()
	synctest.Test(t, func(t *testing.T) {
		s := outage(50*time.Minute, 0)
		end, err := s.do(t.Context(), t, func(ctx context.Context, _ *Run) error {
			<-ctx.Done()
			require.InDelta(t, (time.Minute + silent).Seconds(), time.Since(s.began).Seconds(), 15, "when triggerd gives the run up")
			return errors.New("signal: terminated")
		})
		require.ErrorIs(t, err, ErrUnreachable)
		require.Equal(t, trigger.Report{State: trigger.RunFailed, Text: "triggerd could not be reached for 15 min, so the run was ended: connection refused"}, end)
	})
}

func TestRun_AShutdownIsAFailure(t *testing.T) {
	t.Parallel()
	synctest.Test(t, func(t *testing.T) {
		ctx, cancel := context.WithTimeoutCause(t.Context(), time.Second, errors.New("interrupt"))
		defer cancel()
		end, _ := new(server).do(ctx, t, works(time.Hour))
		require.Equal(t, trigger.Report{State: trigger.RunFailed, Text: "the bot's process was shut down during the run: interrupt"}, end)
	})
	synctest.Test(t, func(t *testing.T) {
		ctx, cancel := context.WithTimeout(t.Context(), 3*time.Minute)
		defer cancel()
		s := outage(time.Hour, 0)
		_, err := s.do(ctx, t, works(2*time.Minute))
		require.ErrorContains(t, err, "report the end of the run")
		require.NotContains(t, err.Error(), mac)
		require.Equal(t, 3*time.Minute+shutdownPatience, time.Since(s.began), "it does not wait for the end of the outage")
	})
}

func TestRun_OnlyTriggerdRejectsForGood(t *testing.T) {
	t.Parallel()
	reject := func(method string, status int) *server {
		return &server{proxy: func(w http.ResponseWriter, req *http.Request, _ string, _ time.Duration) (bool, error) {
			if req.Method == method {
				w.Header().Set("Content-Type", "application/problem+json")
				w.WriteHeader(status)
			}
			return req.Method == method, nil
		}}
	}
	synctest.Test(t, func(t *testing.T) {
		s := reject(http.MethodPost, http.StatusNotFound)
		_, err := s.do(t.Context(), t, works(time.Second))
		require.ErrorIs(t, err, errRefused)
		require.Equal(t, time.Second, time.Since(s.began))

		s = reject(http.MethodPut, http.StatusMethodNotAllowed) // a server that keeps no output
		end, err := s.do(t.Context(), t, works(time.Second))
		require.NoError(t, err)
		require.Equal(t, trigger.RunSucceeded, end.State)
		require.Equal(t, time.Second, time.Since(s.began))
	})
}

func TestRun_ATextCostsNeitherHeartbeatNorEnd(t *testing.T) {
	t.Parallel()
	for text, want := range map[string]string{strings.Repeat("<td>1</td>", 2500): strings.Repeat("<td>1</td>", 50) + "…", "DROP TABLE": ""} {
		synctest.Test(t, func(t *testing.T) {
			s := &server{proxy: func(w http.ResponseWriter, req *http.Request, body string, _ time.Duration) (bool, error) {
				blocked := len(body) > 64<<10 || strings.Contains(body, "DROP")
				if blocked {
					w.WriteHeader(http.StatusForbidden)
				}
				return blocked, nil
			}}
			end, err := s.do(t.Context(), t, func(ctx context.Context, run *Run) error {
				run.Say(text)
				fmt.Fprintln(run.Output(), text)
				sleep(ctx, silent+time.Minute)
				return ctx.Err()
			})
			require.NoError(t, err)
			require.Equal(t, trigger.Report{State: trigger.RunSucceeded, Text: want}, end)
		})
	}
}

func TestRun_KeepsEachQuestionAndTheLastLines(t *testing.T) {
	t.Parallel()
	synctest.Test(t, func(t *testing.T) {
		s := outage(time.Minute, 0)
		_, err := s.do(t.Context(), t, func(ctx context.Context, run *Run) error {
			sleep(ctx, time.Minute)
			run.Ask("Which branch?")
			run.Ask("Which branch?")
			sleep(ctx, 10*time.Second)
			run.Ask("Which tag?")
			for i := range 12 {
				run.Say(strconv.Itoa(i + 1))
			}
			return nil
		})
		require.NoError(t, err)
		require.Equal(t, []trigger.Report{
			{State: trigger.RunNeedsInput, Text: "Which branch?"},
			{State: trigger.RunGoing},
			{State: trigger.RunNeedsInput, Text: "Which tag?"},
			{State: trigger.RunGoing, Text: "12", Earlier: "3\n4\n5\n6\n7\n8\n9\n10\n11\n"},
			{State: trigger.RunSucceeded, Text: "12"},
		}, s.reports)
	})
}

func TestRun_SendsNoSecret(t *testing.T) {
	t.Setenv("DEPLOY_PASSWORD", "plain words")
	secrets := []string{known, mac, "plain words", "ghp_" + strings.Repeat("Ab1", 12)}
	synctest.Test(t, func(t *testing.T) {
		s := new(server)
		end, _ := s.do(t.Context(), t, func(ctx context.Context, run *Run) error {
			for _, secret := range secrets {
				run.Link("https://ci.example/" + secret)
				run.Say(strings.Repeat("x ", 245) + secret) // across the end of what is kept
				fmt.Fprint(run.Output(), "is ", secret[:8])
				sleep(ctx, time.Minute)
				fmt.Fprint(run.Output(), "\x1b[2m", secret[8:], "\n")
			}
			return errors.New(strings.Join(secrets, ", "))
		})
		require.Equal(t, trigger.Report{State: trigger.RunFailed, Text: "***, ***, ***, ***"}, end)
		require.Equal(t, strings.Repeat("is ***\n", 4), s.outputs[len(s.outputs)-1])
		require.Greater(t, len(s.outputs), 1, "it is also sent during the run")
		for _, secret := range secrets {
			require.NotContains(t, fmt.Sprint(s.reports, s.outputs), secret[:8])
		}
	})
}

func TestOutput_KeepsBothEnds(t *testing.T) {
	t.Parallel()
	kept := func(text string) string {
		o := new(output)
		_, _ = io.WriteString(o, text)
		o.close()
		require.LessOrEqual(t, len(o.raw), 2*rawBytes)
		return o.take([]string{known})
	}
	gap := runlog.Join("", "")
	long := "first " + known + "\n" + strings.Repeat("a line\n", 50_000) + "last " + known + "\n"
	require.Equal(t, runlog.Clip(strings.ReplaceAll(long, known, "***")), kept(long))
	require.Equal(t, gap+"fatal: early EOF", kept(strings.Repeat("Receiving objects\r", 20_000)+"fatal: early EOF"))
	for shift := range 3 {
		cut := kept(strings.Repeat(" ", 7*shift) + strings.Repeat(known+" ", 30_000))
		require.Regexp(t, `^[* \n]+$`, strings.Replace(cut, gap, "", 1), "both cuts fall inside a secret")
	}
}

func TestRun_MasksFurtherSecrets(t *testing.T) {
	t.Parallel()
	synctest.Test(t, func(t *testing.T) {
		s := new(server)
		end, _ := s.do(t.Context(), t, func(_ context.Context, run *Run) error {
			run.MaskAlso(func() []string { return []string{"shop24"} })
			run.Link("https://forge.example/shop24/pulls/1")
			fmt.Fprintln(run.Output(), "is shop24")
			ask, err := run.question("Run `login shop24`?")
			require.NoError(t, err)
			require.Equal(t, "Run `login ***`?", ask.FullText())
			return errors.New("shop24 is wrong")
		})
		require.Equal(t, "*** is wrong", end.Text)
		require.Equal(t, "https://forge.example/shop24/pulls/1", end.URL)
		require.Regexp(t, `^(is \*{3}\n)+$`, strings.Join(s.outputs, "")) // it may be sent again
	})
}
