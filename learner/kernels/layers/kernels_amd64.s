#include "textflag.h"

// A Vec stays in Y0 to Y7. SI points to a term, of which CX are left, and AX to its row.

#define EACH(OP) \
	OP(0, Y0); OP(32, Y1); OP(64, Y2); OP(96, Y3); \
	OP(128, Y4); OP(160, Y5); OP(192, Y6); OP(224, Y7)

#define ZERO(offset, Y) VXORPS Y, Y, Y
#define LOAD(offset, Y) VMOVUPS offset(DI), Y
#define STORE(offset, Y) VMOVUPS Y, offset(DI)
#define GATHER(offset, Y) VMULPS offset(AX), Y8, Y9; VADDPS Y9, Y, Y
#define SCATTER(offset, Y) VMULPS Y, Y8, Y9; VADDPS offset(AX), Y9, Y9; VMOVUPS Y9, offset(AX)
#define PAIR(offset, A, B, SUM) VMULPS offset(AX), A, SUM; VMULPS (offset+32)(AX), B, Y12; VADDPS Y12, SUM, SUM

// func combineAVX2(dst *Vec, terms []Term)
TEXT ·combineAVX2(SB), NOSPLIT, $0-32
	MOVQ dst+0(FP), DI
	MOVQ terms_base+8(FP), SI
	MOVQ terms_len+16(FP), CX
	EACH(ZERO)
	TESTQ CX, CX
	JZ    done

next:
	MOVQ         (SI), AX
	VBROADCASTSS 8(SI), Y8
	EACH(GATHER)
	ADDQ         $16, SI
	DECQ         CX
	JNZ          next

done:
	EACH(STORE)
	VZEROUPPER
	RET

// func spreadAVX2(v *Vec, a float32, terms []Term)
TEXT ·spreadAVX2(SB), NOSPLIT, $0-40
	MOVQ         v+0(FP), DI
	VBROADCASTSS a+8(FP), Y10
	MOVQ         terms_base+16(FP), SI
	MOVQ         terms_len+24(FP), CX
	EACH(LOAD)
	TESTQ        CX, CX
	JZ           done

next:
	MOVQ         (SI), AX
	VBROADCASTSS 8(SI), Y8
	VMULPS       Y10, Y8, Y8
	EACH(SCATTER)
	ADDQ         $16, SI
	DECQ         CX
	JNZ          next

done:
	VZEROUPPER
	RET

// func projectAVX2(v *Vec, terms []Term)
TEXT ·projectAVX2(SB), NOSPLIT, $0-32
	MOVQ  v+0(FP), DI
	MOVQ  terms_base+8(FP), SI
	MOVQ  terms_len+16(FP), CX
	EACH(LOAD)
	TESTQ CX, CX
	JZ    done

next:
	MOVQ         (SI), AX
	PAIR(0, Y0, Y1, Y8)
	PAIR(64, Y2, Y3, Y9)
	PAIR(128, Y4, Y5, Y10)
	PAIR(192, Y6, Y7, Y11)
	VADDPS       Y9, Y8, Y8
	VADDPS       Y11, Y10, Y10
	VADDPS       Y10, Y8, Y8
	VEXTRACTF128 $1, Y8, X9
	VADDPS       X9, X8, X8
	VMOVHLPS     X8, X8, X9
	VADDPS       X9, X8, X8
	VMOVSHDUP    X8, X9
	VADDSS       X9, X8, X8
	VMOVSS       X8, 8(SI)
	ADDQ         $16, SI
	DECQ         CX
	JNZ          next

done:
	VZEROUPPER
	RET
