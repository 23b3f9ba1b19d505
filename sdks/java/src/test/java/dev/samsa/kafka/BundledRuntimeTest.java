package dev.samsa.kafka;

import static java.nio.charset.StandardCharsets.UTF_8;
import static java.nio.file.StandardOpenOption.CREATE;
import static java.nio.file.StandardOpenOption.WRITE;
import static org.junit.jupiter.api.Assertions.assertDoesNotThrow;
import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertFalse;
import static org.junit.jupiter.api.Assertions.assertTrue;
import static org.junit.jupiter.api.Assumptions.assumeFalse;

import java.io.File;
import java.io.IOException;
import java.io.InputStream;
import java.net.URL;
import java.net.URLClassLoader;
import java.nio.channels.FileChannel;
import java.nio.file.Files;
import java.nio.file.Path;
import java.nio.file.attribute.PosixFilePermissions;
import java.util.Collections;
import java.util.HashMap;
import java.util.Map;
import java.util.Set;
import java.util.concurrent.Callable;
import java.util.concurrent.CyclicBarrier;
import java.util.concurrent.ExecutorService;
import java.util.concurrent.Executors;
import java.util.concurrent.Future;
import java.util.concurrent.FutureTask;
import java.util.jar.JarEntry;
import java.util.jar.JarOutputStream;
import java.util.regex.Pattern;
import java.util.stream.Collectors;
import java.util.stream.Stream;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.condition.DisabledOnOs;
import org.junit.jupiter.api.condition.OS;
import org.junit.jupiter.api.io.TempDir;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;
import org.junit.jupiter.params.provider.ValueSource;

class BundledRuntimeTest {
  private static final String HASH = "0123456789abcdef0123";
  private static final Map<String, String> RESOURCES = Map.of(
      "runtime.index", HASH + "\n6 bin/samsa\n3 dist/a b.js\n",
      "runtime/bin/samsa", "script",
      "runtime/dist/a b.js", "lib",
      "node/linux-x64/node", "linux",
      "node/linux-x64/sha256", "1" + HASH + "\n",
      "node/win32-x64/node.exe", "windows",
      "node/win32-x64/sha256", "2" + HASH);

  @TempDir Path directory;
  private URLClassLoader loader;
  private final Map<String, String> environment = new HashMap<>();

  @BeforeEach
  void createJar() throws IOException {
    Path jar = directory.resolve("with space.jar");
    try (var out = new JarOutputStream(Files.newOutputStream(jar))) {
      for (var resource : RESOURCES.entrySet()) {
        out.putNextEntry(new JarEntry("dev/samsa/kafka/" + resource.getKey()));
        out.write(resource.getValue().getBytes(UTF_8));
      }
    }
    loader = new URLClassLoader(new URL[] {jar.toUri().toURL()}, null);
    environment.put("HOME", directory.resolve("home").toString());
    Files.createDirectory(directory.resolve("tmp"));
  }

  @AfterEach
  void closeJar() throws IOException {
    loader.close();
  }

  private BundledRuntime runtime(String target) {
    ResourceCache cache = new ResourceCache(loader, environment, directory.resolve("tmp"));
    return new BundledRuntime(cache, environment, target);
  }

  private Path script() {
    return runtime("linux-x64").script();
  }

  private static void assertComplete(Path script) throws IOException {
    assertEquals("script", Files.readString(script));
    assertEquals("lib", Files.readString(script.resolveSibling("../dist/a b.js")));
  }

  /** Permissions do not stop root, so a file takes the place of the home directory. */
  private void makeHomeUnwritable() throws IOException {
    Files.createFile(directory.resolve("home"));
  }

  @Test
  void unpacksIntoADirectoryNamedByTheContents() throws IOException {
    assertEquals(
        directory.resolve("home/.cache/samsa/java/runtime-0123456789abcdef/bin/samsa"), script());
    assertComplete(script());
  }

  @Test
  void repairsMissingAndTruncatedFilesAndKeepsTheOthers() throws IOException {
    Path script = script();
    Files.delete(script.resolveSibling("../dist/a b.js"));
    Files.writeString(script, "");
    assertComplete(script());
    Files.writeString(script, "MARKED");
    assertEquals("MARKED", Files.readString(script()));
  }

  @Test
  void concurrentStartsSeeOnlyCompleteFiles() throws Exception {
    int starts = 8;
    CyclicBarrier barrier = new CyclicBarrier(starts);
    Callable<Path> start = () -> {
      barrier.await();
      Path script = script();
      assertComplete(script);
      return script;
    };
    ExecutorService threads = Executors.newFixedThreadPool(starts);
    for (Future<Path> result : threads.invokeAll(Collections.nCopies(starts, start))) {
      assertEquals(script(), result.get());
    }
    threads.shutdown();
    try (Stream<Path> files = Files.walk(directory.resolve("home"))) {
      Stream<Path> unpacked = files.filter(file -> !file.endsWith(".lock"));
      assertEquals(2, unpacked.filter(Files::isRegularFile).count());
    }
  }

  @Test
  void keepsAFileThatAnotherJvmUnpackedMeanwhile() throws IOException {
    Path script = script();
    Files.delete(script);
    ClassLoader overtaken = new ClassLoader(loader) {
      @Override
      public InputStream getResourceAsStream(String name) {
        assertDoesNotThrow(() -> Files.writeString(script, "MARKED"));
        return super.getResourceAsStream(name);
      }
    };
    ResourceCache cache = new ResourceCache(overtaken, environment, directory.resolve("tmp"));
    assertEquals(
        "MARKED", Files.readString(new BundledRuntime(cache, environment, "linux-x64").script()));
  }

  @Test
  void waitsForAnotherJvmThatIsReplacingTheSameFile() throws Exception {
    Path script = script();
    Files.writeString(script, "");
    FutureTask<Path> repair = new FutureTask<>(this::script);
    Thread thread = new Thread(repair);
    try (FileChannel other = FileChannel.open(script.resolveSibling("../.lock"), CREATE, WRITE)) {
      other.lock();
      thread.start();
      while (thread.isAlive() && thread.getState() != Thread.State.TIMED_WAITING) {
        Thread.yield();
      }
      assertEquals("", Files.readString(script));
      Files.writeString(script, "MARKED");
    }
    assertEquals("MARKED", Files.readString(repair.get()));
  }

  @Test
  void repairsTheCacheIfItCannotBeLocked() throws IOException {
    Path script = script();
    Path lock = script.resolveSibling("../.lock");
    Files.deleteIfExists(lock);
    Files.createDirectory(lock);
    Files.delete(script);
    assertEquals(script, script());
    assertComplete(script);
  }

  @Test
  @DisabledOnOs(OS.WINDOWS)
  void repairsAFileThatThisUserCannotRead() throws IOException {
    Path script = script();
    Files.setPosixFilePermissions(script, Set.of());
    assumeFalse(Files.isReadable(script), "Permissions do not stop root.");
    assertComplete(script());
  }

  @Test
  void skipsVariablesThatAreNotValidPaths() throws IOException {
    environment.put("XDG_CACHE_HOME", "/\0");
    assertTrue(script().startsWith(directory.resolve("home")));
    environment.put("HOME", "/\0");
    assertTrue(script().startsWith(directory.resolve("tmp")));
  }

  @Test
  void usesTheTemporaryDirectoryIfHomeIsNotWritable() throws IOException {
    makeHomeUnwritable();
    assertTrue(script().startsWith(directory.resolve("tmp")));
    assertEquals(script(), script());
    assertComplete(script());
  }

  @Test
  @DisabledOnOs(OS.WINDOWS)
  void avoidsATemporaryDirectoryThatOthersCanWriteTo() throws IOException {
    makeHomeUnwritable();
    Path shared = script().getParent().getParent().getParent();
    Files.setPosixFilePermissions(shared, PosixFilePermissions.fromString("rwxrwxrwx"));
    assertFalse(script().startsWith(shared));
  }

  @Test
  void explainsThatNoDirectoryIsWritable() throws IOException {
    makeHomeUnwritable();
    Files.delete(directory.resolve("tmp"));
    Files.createFile(directory.resolve("tmp"));
    Checks.assertFails(SamsaException.class, "Set XDG_CACHE_HOME", this::script);
  }

  @Test
  void prefersSamsaNodeThenTheBundledNodeThenThePath() throws IOException {
    Path onPath = Files.createFile(directory.resolve("node"));
    assertTrue(onPath.toFile().setExecutable(true));
    environment.put("PATH", "missing" + File.pathSeparator + directory);
    assertEquals(onPath.toString(), runtime("darwin-arm64").node());

    Path bundled = Path.of(runtime("linux-x64").node());
    assertEquals("linux", Files.readString(bundled));
    assertTrue(Files.isExecutable(bundled));
    assertEquals("windows", Files.readString(Path.of(runtime("win32-x64").node())));

    environment.put("SAMSA_NODE", "chosen");
    assertEquals("chosen", runtime("linux-x64").node());
  }

  @Test
  void explainsHowToGetNode() {
    Checks.assertFails(
        SamsaException.class, "the classifier darwin-arm64", runtime("darwin-arm64")::node);
  }

  @ParameterizedTest
  @CsvSource({
    "Linux, amd64, linux-x64",
    "Linux, aarch64, linux-arm64",
    "Mac OS X, x86_64, darwin-x64",
    "Mac OS X, aarch64, darwin-arm64",
    "Windows 11, amd64, win32-x64",
    "Windows Server 2022, aarch64, win32-arm64"
  })
  void namesPlatformsLikeNode(String os, String architecture, String target) {
    assertEquals(target, BundledRuntime.targetOf(os, architecture));
  }

  @Test
  void hasTheVersionOfTheNpmPackage() throws IOException {
    Path script = BundledRuntime.of(System.getenv()).script();
    String manifest = Files.readString(script.resolveSibling("../package.json"));
    assertEquals(
        JsonObject.parse(manifest).string("version"), System.getProperty("project.version"));
  }

  @ParameterizedTest
  @ValueSource(strings = {
    "docs/guides/java.md", "examples/testing/junit/pom.xml", "examples/testing/spring/pom.xml",
    "sdks/java/embedded-kafka/pom.xml", "docs/reference/java.md"
  })
  void theGuideAndTheExamplesNameThisVersion(String file) throws IOException {
    Pattern version =
        Pattern.compile("samsa-(?:embedded-)?kafka(?:[-:]|</artifactId>\\s*<version>)([\\d.]*\\d)");
    assertEquals(
        Set.of(System.getProperty("project.version")),
        version.matcher(Files.readString(Path.of("../..", file))).results()
            .map(match -> match.group(1))
            .collect(Collectors.toSet()));
  }
}
