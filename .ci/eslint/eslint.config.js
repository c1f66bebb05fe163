import js from "@eslint/js";
import globals from "globals";

export default [
  js.configs.recommended,
  { rules: { eqeqeq: "error", "no-var": "error", "prefer-const": "error" } },
  { files: ["rpc/web/page/**"], languageOptions: { globals: globals.browser } },
  { ignores: ["rpc/web/page/**"], languageOptions: { globals: globals.node } },
];
