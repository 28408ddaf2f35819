// Package wait has the one deadline under which tests wait for a signal.
package wait

import "time"

// Deadline bounds every wait for something that must happen. It only turns a hang into a failure,
// so it is far longer than a slow or busy machine needs.
const Deadline = 3 * time.Minute
