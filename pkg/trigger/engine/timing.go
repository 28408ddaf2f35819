package engine

import (
	"time"

	"github.com/triggerd/triggerd/pkg/trigger"
)

// Timing holds the times and sizes that the guarantees depend on. A zero field means its
// value in TimingDefault.
type Timing struct {
	Lease           time.Duration
	AttemptDeadline time.Duration
	RetryBase       time.Duration
	RetryCap        time.Duration
	Grace           time.Duration
	StoreTimeout    time.Duration
	Poll            time.Duration
	HoleWait        time.Duration
	EventRetention  time.Duration
	RowRetention    time.Duration
	FleetEvery      time.Duration
	Slots           int
	TailBatch       int
}

// TimingDefault returns the default Timing.
func TimingDefault() Timing {
	return Timing{
		Lease: LeaseDefault, AttemptDeadline: AttemptDeadlineDefault, RetryBase: RetryBaseDefault, RetryCap: RetryCapDefault, Grace: GraceDefault,
		StoreTimeout: trigger.StoreTimeoutDefault, Poll: PollDefault, HoleWait: trigger.HoleWaitDefault,
		EventRetention: EventRetentionDefault, RowRetention: RowRetentionDefault, FleetEvery: FleetEveryDefault,
		Slots: SlotsDefault, TailBatch: TailBatchDefault,
	}
}

// The defaults of Timing. Package trigger has those that a store needs too.
const (
	LeaseDefault           = 2 * time.Minute
	AttemptDeadlineDefault = 90 * time.Second
	RetryBaseDefault       = 15 * time.Second
	RetryCapDefault        = 10 * time.Minute
	GraceDefault           = 30 * time.Second
	PollDefault            = 200 * time.Millisecond
	SlotsDefault           = 64
	TailBatchDefault       = 500
)
