package task_test

import (
	"bytes"
	"context"
	"errors"
	"testing"
	"testing/synctest"
	"time"

	"github.com/rs/zerolog"
	"github.com/stretchr/testify/require"

	"github.com/triggerd/triggerd/internal/base/task"
)

// These tests are not parallel, because the count and the loggers belong to the process.

func TestRun_LogsAndCountsAPanicWithoutSecrets(t *testing.T) {
	const secret = "hunter2-hunter2"
	for want, f := range map[string]func() error{
		"dial mongodb://":    func() error { panic("dial mongodb://root:" + secret + "@db.example") },
		"Authorization":      func() error { panic(errors.New("Authorization: Bearer " + secret)) },
		"a value of type":    func() error { panic(struct{ Password string }{secret}) },
		"index out of range": func() error { return []error{}[len(t.Name())] },
	} {
		var lines bytes.Buffer
		log := zerolog.New(&lines)
		before := task.Panics()
		err := task.Run(&log, f)
		require.ErrorIs(t, err, task.ErrPanic)
		require.ErrorContains(t, err, want)
		require.Equal(t, before+1, task.Panics())
		require.Contains(t, lines.String(), want)
		require.Contains(t, lines.String(), "task_test.go:")
		require.NotContains(t, err.Error()+lines.String(), secret)
	}
}

func TestRun_AnErrorIsNoPanic(t *testing.T) {
	before := task.Panics()
	require.Equal(t, context.Canceled, task.Run(nil, func() error { return context.Canceled }))
	require.Equal(t, before, task.Panics())
}

func TestLogTo_GetsThePanicsOfTasksWithoutALogger(t *testing.T) {
	var lines bytes.Buffer
	stop := task.LogTo(zerolog.New(&lines))
	task.Guard(nil, func() { panic("logged") })()
	task.Guard(new(zerolog.Nop()), func() { panic("elsewhere") })()
	stop()
	task.Guard(nil, func() { panic("too late") })()
	require.Contains(t, lines.String(), "logged")
	require.Equal(t, 1, bytes.Count(lines.Bytes(), []byte("\n")))
}

func TestRestart_PausesAfterEachPanic(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		ctx, cancel := context.WithTimeout(t.Context(), 3*task.Pause-time.Millisecond)
		defer cancel()
		runs := 0
		task.Restart(ctx, nil, func(context.Context) {
			runs++
			panic("always")
		})
		require.Equal(t, 3, runs)
	})
}
