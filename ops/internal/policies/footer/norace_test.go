//go:build !race

package footer

const raceDetector = false
