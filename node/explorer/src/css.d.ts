// Lets TypeScript accept imports of style sheets, which esbuild bundles into `explorer.css`.
declare module "*.css";
