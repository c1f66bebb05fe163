#include "textflag.h"

// Go's assembler lacks these instructions. Their arguments are the numbers of vector registers, with the result last.
#define FADD4(m, n, d) WORD $(0x4E20D400 | (m)<<16 | (n)<<5 | (d))
#define FMUL4(m, n, d) WORD $(0x6E20DC00 | (m)<<16 | (n)<<5 | (d))
#define FADDP2(n, d) WORD $(0x7E30D800 | (n)<<5 | (d))

// A Vec stays in V0 to V15. R1 points to a term, of which R2 are left, and R3 to its row.

#define LOAD \
	VLD1.P 64(R0), [V0.S4, V1.S4, V2.S4, V3.S4];   \
	VLD1.P 64(R0), [V4.S4, V5.S4, V6.S4, V7.S4];   \
	VLD1.P 64(R0), [V8.S4, V9.S4, V10.S4, V11.S4]; \
	VLD1   (R0), [V12.S4, V13.S4, V14.S4, V15.S4]

// TERM reads a term, with its factor in all of V31.
#define TERM LDP.P 16(R1), (R3, R4); VDUP R4, V31.S4

// QUARTER reads the next quarter of the row into V16 to V19.
#define QUARTER VLD1.P 64(R3), [V16.S4, V17.S4, V18.S4, V19.S4]

#define FOUR(OP, first) OP(first, 16); OP(first+1, 17); OP(first+2, 18); OP(first+3, 19)

#define GATHER1(sum, w) FMUL4(31, w, w); FADD4(w, sum, sum)
#define GATHER(first) QUARTER; FOUR(GATHER1, first)

// func combineNEON(dst *Vec, terms []Term)
TEXT ·combineNEON(SB), NOSPLIT, $0-32
	MOVD $·zero(SB), R0
	LOAD
	MOVD terms_base+8(FP), R1
	MOVD terms_len+16(FP), R2
	CBZ  R2, done

next:
	TERM
	GATHER(0)
	GATHER(4)
	GATHER(8)
	GATHER(12)
	SUB  $1, R2
	CBNZ R2, next

done:
	MOVD   dst+0(FP), R0
	VST1.P [V0.S4, V1.S4, V2.S4, V3.S4], 64(R0)
	VST1.P [V4.S4, V5.S4, V6.S4, V7.S4], 64(R0)
	VST1.P [V8.S4, V9.S4, V10.S4, V11.S4], 64(R0)
	VST1   [V12.S4, V13.S4, V14.S4, V15.S4], (R0)
	RET

#define SCATTER1(g, w) FMUL4(31, g, w+4); FADD4(w+4, w, w)
#define SCATTER(first) QUARTER; FOUR(SCATTER1, first); VST1.P [V16.S4, V17.S4, V18.S4, V19.S4], 64(R5)

// func spreadNEON(v *Vec, a float32, terms []Term)
TEXT ·spreadNEON(SB), NOSPLIT, $0-40
	MOVD  v+0(FP), R0
	LOAD
	MOVWU a+8(FP), R4
	VDUP  R4, V30.S4
	MOVD  terms_base+16(FP), R1
	MOVD  terms_len+24(FP), R2
	CBZ   R2, done

next:
	TERM
	FMUL4(30, 31, 31)
	MOVD R3, R5
	SCATTER(0)
	SCATTER(4)
	SCATTER(8)
	SCATTER(12)
	SUB  $1, R2
	CBNZ R2, next

done:
	RET

// PAIRS multiplies a quarter, and adds its halves in two registers.
#define PRODUCT(g, w) FMUL4(g, w, w)
#define PAIRS(first, sum) QUARTER; FOUR(PRODUCT, first); FADD4(18, 16, sum); FADD4(19, 17, sum+1)

#define ADD8(a, sum) FADD4(a, sum, sum); FADD4(a+1, sum+1, sum+1)

// func projectNEON(v *Vec, terms []Term)
TEXT ·projectNEON(SB), NOSPLIT, $0-32
	MOVD v+0(FP), R0
	LOAD
	MOVD terms_base+8(FP), R1
	MOVD terms_len+16(FP), R2
	CBZ  R2, done

next:
	MOVD  (R1), R3
	PAIRS(0, 20)
	PAIRS(4, 22)
	PAIRS(8, 24)
	PAIRS(12, 26)
	ADD8(22, 20)
	ADD8(26, 24)
	ADD8(24, 20)
	FADD4(21, 20, 20)
	VEXT  $8, V20.B16, V20.B16, V21.B16
	FADD4(21, 20, 20)
	FADDP2(20, 20)
	FMOVS F20, 8(R1)
	ADD   $16, R1
	SUB   $1, R2
	CBNZ  R2, next

done:
	RET
