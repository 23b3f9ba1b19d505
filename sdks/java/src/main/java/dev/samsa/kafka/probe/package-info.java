/**
 * Reports the result of each JUnit test to `samsa run --chaos`. This package is not public API.
 *
 * <p>ProbeJar also adds these classes to projects that do not depend on Samsa. They are therefore
 * compiled for Java 17, use no other package of Samsa, and have no nested classes.
 */
package dev.samsa.kafka.probe;
