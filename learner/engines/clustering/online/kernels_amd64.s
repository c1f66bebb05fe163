#include "textflag.h"

// In the first two kernels, AX is the index of the next four coordinates, and CX the number of all.

// func squaresKernel(d2 float64, x, mean []float64) float64
TEXT ·squaresKernel(SB), NOSPLIT, $0-64
	MOVQ    x_base+8(FP), SI
	MOVQ    x_len+16(FP), CX
	MOVQ    mean_base+32(FP), DI
	VMOVSD  d2+0(FP), X0
	VPERMPD $0x15, Y0, Y0 // the sums a, b, c and d start as 0, 0, 0 and d2
	XORQ    AX, AX

next:
	VMOVUPD (SI)(AX*8), Y1
	VSUBPD  (DI)(AX*8), Y1, Y1
	VMULPD  Y1, Y1, Y1
	VADDPD  Y1, Y0, Y0
	ADDQ    $4, AX
	CMPQ    AX, CX
	JLT     next

	VEXTRACTF128 $1, Y0, X1 // c and d
	VHADDPD      X0, X0, X0 // a + b
	VADDSD       X1, X0, X0 // + c
	VUNPCKHPD    X1, X1, X1
	VADDSD       X1, X0, X0 // + d
	VMOVSD       X0, ret+56(FP)
	VZEROUPPER
	RET

// func addKernel(x, mean, count []float64)
TEXT ·addKernel(SB), NOSPLIT, $0-72
	MOVQ         x_base+0(FP), SI
	MOVQ         x_len+8(FP), CX
	MOVQ         mean_base+24(FP), DI
	MOVQ         count_base+48(FP), DX
	MOVSD        $1.0, X3
	VBROADCASTSD X3, Y3
	XORQ         AX, AX

next:
	VADDPD  (DX)(AX*8), Y3, Y2 // count + 1
	VMOVUPD Y2, (DX)(AX*8)
	VMOVUPD (SI)(AX*8), Y1
	VSUBPD  (DI)(AX*8), Y1, Y1
	VDIVPD  Y2, Y1, Y1
	VADDPD  (DI)(AX*8), Y1, Y1 // mean + (x - mean) / count
	VMOVUPD Y1, (DI)(AX*8)
	ADDQ    $4, AX
	CMPQ    AX, CX
	JLT     next

	VZEROUPPER
	RET

// The sums stay in Y0 to Y7. SI points to a factor, of which CX are left, and AX to its vector. Y8 has that factor.

#define EACH(OP) \
	OP(0, Y0); OP(32, Y1); OP(64, Y2); OP(96, Y3); \
	OP(128, Y4); OP(160, Y5); OP(192, Y6); OP(224, Y7)

#define ZERO(offset, Y) VXORPS Y, Y, Y
#define GATHER(offset, Y) VFMADD231PS offset(AX), Y8, Y
#define STORE(offset, Y) VMOVUPS Y, offset(DI)

// func combineKernel(sums *layers.Vec, block []layers.Vec, factors []float32)
TEXT ·combineKernel(SB), NOSPLIT, $0-56
	MOVQ sums+0(FP), DI
	MOVQ block_base+8(FP), AX
	MOVQ factors_base+32(FP), SI
	MOVQ factors_len+40(FP), CX
	EACH(ZERO)

next:
	VBROADCASTSS (SI), Y8
	EACH(GATHER)
	ADDQ         $256, AX
	ADDQ         $4, SI
	DECQ         CX
	JNZ          next

	EACH(STORE)
	VZEROUPPER
	RET
