import js from "@eslint/js";
import typescript from "typescript-eslint";

// It is run in the folder above, so that it covers the client too.
export default [
  js.configs.recommended,
  ...typescript.configs.strictTypeChecked,
  { languageOptions: { parserOptions: { project: "tsconfig.json", tsconfigRootDir: import.meta.dirname } } },
];
