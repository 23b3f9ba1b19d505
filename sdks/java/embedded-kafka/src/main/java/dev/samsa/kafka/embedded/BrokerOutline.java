package dev.samsa.kafka.embedded;

import java.util.Arrays;
import java.util.HashSet;
import java.util.Set;
import java.util.regex.Pattern;
import org.springframework.asm.ClassReader;
import org.springframework.asm.ClassVisitor;
import org.springframework.asm.FieldVisitor;
import org.springframework.asm.MethodVisitor;
import org.springframework.asm.Opcodes;
import org.springframework.asm.SpringAsmInfo;

/** The members of a broker class, and which of its methods use Apache Kafka's server. */
final class BrokerOutline extends ClassVisitor {
  /**
   * Matches internal names, descriptors and generic signatures. spring-kafka 2 throws the server's
   * KafkaException from methods that use only a client, such as createTopics.
   */
  private static final Pattern SERVER_TYPE = Pattern.compile(
      "(^|(?<![/a-z])L|\\([A-Z\\[]*L)(kafka|scala|org/apache/(zookeeper|kafka/common/test))/"
          + "(?!common/KafkaException)|\\$EmbeddedZookeeper");

  private final Set<String> members = new HashSet<>();
  private final Set<String> serverMethods = new HashSet<>();

  BrokerOutline(ClassReader reader) {
    super(SpringAsmInfo.ASM_VERSION);
    reader.accept(this, ClassReader.SKIP_DEBUG);
  }

  /**
   * Returns whether an instruction reads the field that holds the running server. Methods such as
   * addTopics read it only to check that it is not null.
   */
  static boolean readsServerField(int opcode, String name, String descriptor) {
    return opcode == Opcodes.GETFIELD
        && (name.equals("cluster") || name.equals("zookeeper"))
        && namesServer(descriptor);
  }

  /** Returns whether the class has a field NAME, or a method NAME followed by its descriptor. */
  boolean has(String member) {
    return members.contains(member);
  }

  boolean usesServer(String name, String descriptor) {
    return serverMethods.contains(name + descriptor);
  }

  @Override
  public FieldVisitor visitField(
      int access, String name, String descriptor, String signature, Object value) {
    members.add(name);
    return null;
  }

  @Override
  public MethodVisitor visitMethod(
      int access, String name, String descriptor, String signature, String[] exceptions) {
    members.add(name + descriptor);
    MethodScanner scanner = new MethodScanner(name + descriptor);
    scanner.check(descriptor, signature);
    return scanner;
  }

  private static boolean namesServer(Object type) {
    return type instanceof String text && SERVER_TYPE.matcher(text).find();
  }

  private final class MethodScanner extends MethodVisitor {
    private final String method;

    MethodScanner(String method) {
      super(SpringAsmInfo.ASM_VERSION);
      this.method = method;
    }

    @Override
    public void visitMethodInsn(
        int opcode, String owner, String name, String descriptor, boolean isInterface) {
      check(owner, descriptor);
    }

    @Override
    public void visitFieldInsn(int opcode, String owner, String name, String descriptor) {
      if (!readsServerField(opcode, name, descriptor)) {
        check(owner, descriptor);
      }
    }

    @Override
    public void visitFrame(int type, int localCount, Object[] locals, int depth, Object[] stack) {
      check(Arrays.copyOf(locals, localCount));
      check(Arrays.copyOf(stack, depth));
    }

    private void check(Object... types) {
      if (Arrays.stream(types).anyMatch(BrokerOutline::namesServer)) {
        serverMethods.add(method);
      }
    }
  }
}
