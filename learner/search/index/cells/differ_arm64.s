#include "textflag.h"

// UADDLP adds pairs of bytes to 16 bits each. Go's assembler lacks it. Its arguments are the numbers of vector registers,
// with the result last.
#define UADDLP(n, d) WORD $(0x6E202800 | (n)<<5 | (d))

// The other half stays in V16 and V17. R1 points to four halves, of which R2 are left, and R0 to their counts.

// DIFFER replaces the first register of a half with 16 partial counts.
#define DIFFER(A, B) \
	VEOR V16.B16, A.B16, A.B16; \
	VEOR V17.B16, B.B16, B.B16; \
	VCNT A.B16, A.B16;          \
	VCNT B.B16, B.B16;          \
	VADD B.B16, A.B16, A.B16

// func differAllNEON(counts []uint16, halves []half, other *half)
TEXT ·differAllNEON(SB), NOSPLIT, $0-56
	MOVD counts_base+0(FP), R0
	MOVD halves_base+24(FP), R1
	MOVD halves_len+32(FP), R2
	MOVD other+48(FP), R3
	VLD1 (R3), [V16.B16, V17.B16]

next:
	VLD1.P 64(R1), [V0.B16, V1.B16, V2.B16, V3.B16]
	VLD1.P 64(R1), [V4.B16, V5.B16, V6.B16, V7.B16]
	DIFFER(V0, V1)
	DIFFER(V2, V3)
	DIFFER(V4, V5)
	DIFFER(V6, V7)

	// Each half gets 8, 4, 2 and then 1 count. The last does not fit in a byte if all 256 bits differ.
	VADDP  V2.B16, V0.B16, V0.B16
	VADDP  V6.B16, V4.B16, V4.B16
	VADDP  V4.B16, V0.B16, V0.B16
	VADDP  V0.B16, V0.B16, V0.B16
	UADDLP(0, 0)
	VST1.P [V0.H4], 8(R0)
	SUB    $4, R2
	CBNZ   R2, next
	RET
