// Makes the library's classes work inside the reactive state of frameworks such as Vue.

/**
 * Binds the methods and getters of an object to it. Call it in the constructor of every public
 * class that has private fields.
 *
 * Vue, Pinia and others wrap the objects in their state in a `Proxy`. A method then gets the proxy
 * as `this`, which has no private fields.
 */
export function bindMethods(instance: object): void {
  // Subclasses come first, so their methods override those of the base class.
  for (
    let type = Object.getPrototypeOf(instance);
    type !== Object.prototype;
    type = Object.getPrototypeOf(type)
  ) {
    for (const [name, { value, get, set }] of Object.entries(
      Object.getOwnPropertyDescriptors(type),
    )) {
      if (name === "constructor" || Object.hasOwn(instance, name)) continue;
      if (typeof value === "function")
        Object.defineProperty(instance, name, {
          value: value.bind(instance),
          configurable: true,
          writable: true,
        });
      else if (get && !set)
        Object.defineProperty(instance, name, { get: get.bind(instance), configurable: true });
    }
  }
}
