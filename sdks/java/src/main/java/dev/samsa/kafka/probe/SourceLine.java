package dev.samsa.kafka.probe;

import java.io.File;
import java.io.IOException;
import java.nio.file.Files;
import java.util.Arrays;
import java.util.Optional;
import java.util.stream.Stream;

/** For internal use. A line of a test's source, which a trace shows. */
public final class SourceLine {
  private final File file;
  private final int line;

  /** Looks for the source in the standard folders of Maven and Gradle. */
  private SourceLine(StackTraceElement frame) {
    String name = frame.getClassName();
    String folder = name.substring(0, name.lastIndexOf('.') + 1).replace('.', '/');
    file = Stream.of("java", "kotlin", "groovy", "scala")
        .map(language -> new File("src/test/" + language + "/" + folder + frame.getFileName()))
        .filter(File::isFile)
        .findFirst()
        .orElse(new File(frame.getFileName()));
    line = frame.getLineNumber();
  }

  /** Returns the innermost frame of a failure that is in the test class or a class inside it. */
  public static Optional<SourceLine> of(Throwable failure, String testClass) {
    return Arrays.stream(failure.getStackTrace())
        .filter(frame -> (frame.getClassName() + "$").startsWith(testClass + "$"))
        .filter(frame -> frame.getFileName() != null && frame.getLineNumber() > 0)
        .findFirst()
        .map(SourceLine::new);
  }

  /** Returns the relative path of the source file, or only its name if it was not found. */
  public File file() {
    return file;
  }

  /** Returns the line number, from 1. */
  public int line() {
    return line;
  }

  /** Returns the text of the line, or an empty string if the file cannot be read. */
  public String code() {
    try {
      return Files.readAllLines(file.toPath()).stream()
          .skip(line - 1L).findFirst().orElse("").trim();
    } catch (IOException | IllegalArgumentException unreadable) {
      return "";
    }
  }
}
