// Package resilience tests that a whole replica completes its work although its tasks panic, and although its reads
// repeat and miss documents. The count of panics belongs to the process, so the tests of panics are not parallel.
package resilience
