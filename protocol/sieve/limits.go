package sieve

// What a script may be, and ask for. One that goes beyond is refused by Compile, or fails in Run.
const (
	// MaxScriptBytes bounds the text of a script.
	MaxScriptBytes = 256 << 10
	// DefaultMaxRedirects is the default of Input.MaxRedirects.
	DefaultMaxRedirects = 10

	maxNesting       = 32 // of blocks, and of tests
	maxActions       = 64
	maxNotified      = 5 // recipients of all notify actions together
	maxTracked       = 16
	maxIncludes      = 64
	maxIncludeDepth  = 10
	maxVariables     = 512                // at one time, in a script and those that include it
	maxExpandedBytes = 2 * MaxScriptBytes // of all arguments of one command
	maxMailboxBytes  = 1000
	maxFlags         = 64
	maxFlagBytes     = 100
	maxAddedBytes    = 16 << 10 // of all added header fields
	maxDeletedFields = 256
	maxRegexBytes    = 4 << 10
	maxRegexWeight   = 10_000
	maxRegexGroups   = 100
)

// What is cut short without an error, because it is the sender who decides how long it is.
const (
	maxHeaderBytes    = 512 << 10
	maxFieldBytes     = 64 << 10
	maxBodyBytes      = 4 << 20   // of all parts that one body test looks at, before they are decoded
	maxRegexTextBytes = 256 << 10 // of one text
	maxValueBytes     = 16 << 10  // of a variable; RFC 5229 §6 asks for 4000 characters
	maxSubjectBytes   = 900
)

// Work is counted and not timed, so that a busy node decides as an idle one does. A unit is a nanosecond or two in the worst case.
const (
	maxWork = 500_000_000 // of one script with all that it includes

	workPerStep       = 1000    // a command, a test
	workPerQuestion   = 200_000 // to the Host
	workPerString     = 100     // an argument, a comparison
	workPerField      = 10      // looking at its name
	workPerByte       = 20      // decoding, normalizing, expanding
	workPerScriptByte = 300     // compiling
	workPerRegexState = 8       // for each byte of the text
)
