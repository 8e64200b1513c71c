export { Amount, duration, Facts, foreign, grouped, Id as Name, isObject, memo, size, Trouble } from "./ui.js";
