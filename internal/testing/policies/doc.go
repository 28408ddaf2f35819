// Package policies tests that a policy of many rules ends right, however quickly people work.
//
// A story is what people do to one issue. A scene plays several stories at once on one board, with one policy and
// one tracker. When all has settled, the oracle compares what the triggers did with a plain model of the policy.
package policies
