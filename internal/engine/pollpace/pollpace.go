// Package pollpace lets the polls of an idle loop back off. A wake-up does not wait for a poll.
package pollpace

import (
	"cmp"
	"time"

	"github.com/triggerd/triggerd/internal/base/loop"
)

// Default is the default interval of a loop that has work.
const Default = 200 * time.Millisecond

// After restAfter without work, a loop polls every restPoll. An interval below the default never backs off, because
// its user wants a short delay.
const (
	restAfter = 10 * time.Second
	restPoll  = time.Second
)

// Pace is the pace of one loop. It is not safe for concurrent use.
type Pace struct {
	interval time.Duration
	workedAt time.Time
}

// New returns the pace of a loop that has just worked. An interval of 0 means Default.
func New(interval time.Duration) *Pace {
	return &Pace{interval: cmp.Or(interval, Default), workedAt: time.Now()}
}

// Worked ends the back-off.
func (p *Pace) Worked() { p.workedAt = time.Now() }

// Resting reports whether the polls have backed off.
func (p *Pace) Resting() bool {
	return p.interval >= Default && time.Since(p.workedAt) >= restAfter
}

// Next returns the time until the next poll. At rest there is no jitter, so that a worker still reads the pauses
// each second.
func (p *Pace) Next() time.Duration {
	if !p.Resting() || p.interval >= restPoll {
		return loop.Jitter(p.interval)
	}
	return restPoll
}
